package io.lumeo.server;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.nbd.SocketAddresses;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Checks that a server's listen addresses are free before anything is created. They are released
/// again; if another process takes one meanwhile, the server reports it.
final class PortCheck {
  private final boolean isConfigured;

  private PortCheck(boolean isConfigured) {
    this.isConfigured = isConfigured;
  }

  /// Looks at both ports at once, as they may be one and the same.
  ///
  /// @throws StorageException.Busy naming the place and what chooses another
  static void require(ServerOptions options) throws IOException {
    var vacancy = new PortCheck(options.isConfigured());
    vacancy.requireNobodyAt(options.nbd().socket());
    try (var _ = vacancy.take("NBD", options.nbd().address(), "--nbd", "server.pool.nbd");
        var _ = vacancy.take("REST", options.rest(), "--rest", "server.listen")) {
      return; // both were there to be taken
    }
  }

  private Closeable take(
      String what, @Nullable InetSocketAddress address, String option, String key)
      throws IOException {
    var socket = new ServerSocket();
    if (address == null) {
      return socket;
    }
    try {
      socket.bind(address);
      return socket;
    } catch (IOException e) {
      socket.close();
      throw new StorageException.Busy(
          "%s cannot listen on %s: %s; stop what listens there, or choose another port, %s"
              .formatted(
                  what,
                  SocketAddresses.toText(address),
                  e.getMessage(),
                  isConfigured
                      ? "which is '%s' in the configuration".formatted(key)
                      : "as with %s %d".formatted(option, next(address.getPort()))));
    }
  }

  /// An example, which is free more often than not.
  private static int next(int port) {
    return port < 65535 ? port + 1 : port - 1;
  }

  private void requireNobodyAt(@Nullable Path socket) throws IOException {
    if (socket != null && isThere(socket) && isAnsweredAt(socket)) {
      throw new StorageException.Busy(
          "the socket %s is another server's; stop that one, or choose another place, %s"
              .formatted(
                  socket,
                  isConfigured
                      ? "which is 'server.pool.socket' in the configuration"
                      : "as with --socket " + socket.resolveSibling("other.sock")));
    }
  }

  private static boolean isThere(Path socket) throws IOException {
    try (var directory = TrustedDirectory.around(socket)) {
      return directory.has(String.valueOf(socket.getFileName()));
    } catch (NoSuchFileException _) {
      return false; // nor is its directory yet
    }
  }

  /// A dead server's leftovers have no owner.
  private static boolean isAnsweredAt(Path socket) {

    try (var _ = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      return true;
    } catch (IOException nobody) {
      return false;
    }
  }
}
