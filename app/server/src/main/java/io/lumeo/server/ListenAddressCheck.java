package io.lumeo.server;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.UnixSockets;
import io.lumeo.nbd.SocketAddressFormatter;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Checks that a server's listen addresses are free before anything is created. They are released
/// again; if another process takes one meanwhile, the server reports it.
final class ListenAddressCheck {
  private final boolean isConfigured;

  private ListenAddressCheck(boolean isConfigured) {
    this.isConfigured = isConfigured;
  }

  /// Binds both ports together, because they may be the same.
  ///
  /// @throws StorageException.Busy if an address is in use
  static void require(ServerOptions options) throws IOException {
    var check = new ListenAddressCheck(options.isConfigured());
    check.requireUnused(options.nbd().socket());
    try (var _ =
            check.bind(
                "NBD",
                options.nbd().address() == null ? null : options.nbd().resolve(),
                "--nbd",
                "server.pool.nbd");
        var _ = check.bind("REST", options.rest(), "--rest", "server.listen")) {
      return; // both addresses were available
    }
  }

  /// Checks only the Unix socket, without which a server is of no use.
  static void requireSocket(ServerOptions options) throws IOException {
    new ListenAddressCheck(options.isConfigured()).requireUnused(options.nbd().socket());
  }

  private Closeable bind(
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
          ("%s cannot listen on %s: %s; stop the process that uses the port, or choose"
                  + " another port %s")
              .formatted(
                  what,
                  SocketAddressFormatter.format(address),
                  e.getMessage(),
                  isConfigured
                      ? "with '%s' in the configuration".formatted(key)
                      : "(for example %s %d)".formatted(option, next(address.getPort()))));
    }
  }

  /// Suggests another port, which is likely to be free.
  private static int next(int port) {
    return port < 65535 ? port + 1 : port - 1;
  }

  private void requireUnused(@Nullable Path socket) throws IOException {
    if (socket != null && exists(socket) && UnixSockets.isListening(socket)) {
      throw new StorageException.Busy(
          "socket %s is in use by another server; stop it, or choose another path %s"
              .formatted(
                  socket,
                  isConfigured
                      ? "with 'server.pool.socket' in the configuration"
                      : "such as --socket " + socket.resolveSibling("other.sock")));
    }
  }

  private static boolean exists(Path socket) throws IOException {
    try (var directory = TrustedDirectory.openParentOf(socket)) {
      return directory.exists(String.valueOf(socket.getFileName()));
    } catch (NoSuchFileException _) {
      return false; // nor is its directory yet
    }
  }
}
