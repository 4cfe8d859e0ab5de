package io.lumeo.configuration;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The settings of `lumeo serve`.
///
/// @param listen where browsers and programs find it
/// @param names its host names besides its address; any other in a request suggests DNS rebinding
/// @param proxies the trusted reverse proxies, which name the real client
/// @param oidc the OpenID provider, if any
/// @param pool the pool that it serves itself, if it does
public record ServerSettings(
    ListenAddress listen,
    List<String> names,
    List<InetAddress> proxies,
    Optional<Tls> tls,
    Optional<ProviderSettings> oidc,
    Optional<ServedPool> pool) {

  /// The server's TLS certificate and key.
  ///
  /// @param certificate the chain, in PEM
  /// @param key of the first in the chain, in PEM
  public record Tls(Path certificate, Path key) {}

  /// A pool of Lumeo's own that is served over NBD.
  ///
  /// @param folder where its files are; they are made if there are none
  /// @param socket of NBD; that in the folder if it is not said
  public record ServedPool(Path folder, Nbd nbd, Optional<Path> socket) {}

  /// Where NBD listens.
  public sealed interface Nbd {}

  /// Nowhere.
  public record NoNbd() implements Nbd {}

  /// On the Unix socket, which belongs to whoever runs the server.
  public record LocalNbd() implements Nbd {}

  /// On the socket, and on TCP, where it asks for no password.
  public record OpenNbd(ListenAddress address) implements Nbd {}
}
