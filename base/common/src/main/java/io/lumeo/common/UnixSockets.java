package io.lumeo.common;

import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;

/// Probes Unix domain sockets.
public final class UnixSockets {
  private UnixSockets() {}

  /// Whether this process can connect to the socket. A killed server leaves its socket file behind,
  /// so the file's existence does not tell.
  public static boolean isListening(Path socket) {
    try (var _ = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      return true;
    } catch (IOException _) {
      return false;
    }
  }
}
