package io.lumeo.block.linux;

import java.nio.channels.SelectableChannel;

/// Gives access to the descriptor of a channel, for what the JDK has no API.
public final class ChannelDescriptors {

  private ChannelDescriptors() {}

  /// Returns the descriptor, which is valid until the channel is closed.
  public static int of(SelectableChannel channel) {
    try {
      return (int) Class.forName("sun.nio.ch.SelChImpl").getMethod("getFDVal").invoke(channel);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(
          "cannot get a channel's descriptor; start Java with --add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
          e);
    }
  }
}
