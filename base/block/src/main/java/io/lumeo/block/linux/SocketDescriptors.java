package io.lumeo.block.linux;

import java.nio.channels.SocketChannel;

/// Gives access to the descriptor of a socket, for what the JDK has no API.
public final class SocketDescriptors {
  private SocketDescriptors() {}

  /// Returns the descriptor, which is valid until the socket is closed.
  public static int of(SocketChannel socket) {
    try {
      return (int) Class.forName("sun.nio.ch.SelChImpl").getMethod("getFDVal").invoke(socket);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(
          "cannot get a socket's descriptor; start Java with --add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
          e);
    }
  }
}
