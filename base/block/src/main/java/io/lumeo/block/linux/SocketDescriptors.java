package io.lumeo.block.linux;

import java.nio.channels.SocketChannel;

/// Gives access to the descriptor of a socket, for what the JDK has no API.
public final class SocketDescriptors {
  private static final int IPPROTO_TCP = 6;
  private static final int TCP_NOTSENT_LOWAT = 25;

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

  /// Limits the bytes that wait in a TCP socket to be sent. Unlike a small send buffer, this does
  /// not limit the bytes in flight, and so not the throughput.
  ///
  /// @return whether the socket accepted the limit
  public static boolean limitUnsentBytes(SocketChannel socket, int bytes) {
    return LinuxSyscalls.setsockopt(of(socket), IPPROTO_TCP, TCP_NOTSENT_LOWAT, bytes) == 0;
  }
}
