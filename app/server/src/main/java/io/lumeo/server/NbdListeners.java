package io.lumeo.server;

import io.lumeo.block.StorageException;
import io.lumeo.certificates.NbdServerNames;
import io.lumeo.configuration.settings.ListenAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The sockets that NBD listens on.
///
/// @param socket the Unix socket, or null for none
/// @param address where on TCP, or null for nowhere; port 0 takes a free one
/// @param names the host names and addresses that clients dial, besides those of this machine
public record NbdListeners(
    @Nullable Path socket, @Nullable InetSocketAddress address, List<String> names) {
  static final String NONE = "none";
  static final String UNIX = "unix";

  public NbdListeners(@Nullable Path socket, @Nullable InetSocketAddress address) {
    this(socket, address, List.of());
  }

  /// Reads `none`, `unix`, or the address of a TCP port, which is open beside the socket.
  static NbdListeners of(String text, Path socket) throws StorageException {
    return switch (text) {
      case NONE -> new NbdListeners(null, null);
      case UNIX -> new NbdListeners(socket, null);
      default ->
          of(
              socket,
              ServerOptions.parse(text, ServerOptions.NBD_ADDRESS + ", 10809, unix or none"));
    };
  }

  /// Returns a copy with these names, followed by the host name of the address if it has one.
  NbdListeners withNames(List<String> given) throws IOException {
    NbdServerNames.validate(given);
    return address == null
        ? this
        : new NbdListeners(socket, address, NbdServerNames.including(address, given));
  }

  /// Returns the socket and a TCP listener. A host name is resolved only when its listener opens,
  /// so that the Unix socket does not wait for DNS.
  static NbdListeners of(Path socket, ListenAddress tcp) throws StorageException {
    boolean isLiteral = tcp.host().matches("[0-9.]+|.*:.*");
    return new NbdListeners(
        socket,
        isLiteral
            ? ServerOptions.address(tcp.toString())
            : InetSocketAddress.createUnresolved(tcp.host(), tcp.port()));
  }

  /// Resolves the TCP address, which must not be null.
  InetSocketAddress resolve() throws StorageException {
    var tcp = Objects.requireNonNull(address);
    return tcp.isUnresolved()
        ? ServerOptions.address(tcp.getHostString() + ":" + tcp.getPort())
        : tcp;
  }
}
