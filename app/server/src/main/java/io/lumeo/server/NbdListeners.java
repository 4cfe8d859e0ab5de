package io.lumeo.server;

import io.lumeo.block.StorageException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// The sockets that NBD listens on.
///
/// @param socket the Unix socket, or null for none
/// @param address where on TCP, or null for nowhere; port 0 takes a free one
public record NbdListeners(@Nullable Path socket, @Nullable InetSocketAddress address) {
  static final String NONE = "none";
  static final String UNIX = "unix";

  /// Reads `none`, `unix`, or the address of a TCP port, which is open beside the socket.
  static NbdListeners of(String text, Path socket) throws StorageException {
    return switch (text) {
      case NONE -> new NbdListeners(null, null);
      case UNIX -> new NbdListeners(socket, null);
      default ->
          new NbdListeners(
              socket,
              ServerOptions.address(text, ServerOptions.NBD_ADDRESS + ", 10809, unix or none"));
    };
  }
}
