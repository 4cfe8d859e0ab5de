package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.Scalar;
import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import io.lumeo.configuration.syntax.Values;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The settings of `lumeo serve`.
///
/// @param names its host names besides its address; any other in a request suggests DNS rebinding
public record ServerSettings(
    ListenAddress listen,
    List<String> names,
    List<InetAddress> proxies,
    Optional<Tls> tls,
    Optional<ProviderSettings> oidc,
    Optional<ServedPool> pool) {
  private static final String ADDRESS =
      "(\\[[0-9A-Fa-f:.]+\\]|[A-Za-z0-9][A-Za-z0-9.-]*):[0-9]{1,5}";
  private static final Scalar<ListenAddress> LISTEN =
      Scalar.matching(
          "an address and a port such as 127.0.0.1:9000",
          "^%s$".formatted(ADDRESS),
          ListenAddress::parse);
  private static final Scalar<Nbd> NBD =
      Scalar.matching(
          "none, unix, or an address such as 127.0.0.1:10809",
          "^(none|unix|%s)$".formatted(ADDRESS),
          text ->
              switch (text) {
                case "none" -> new NoNbd();
                case "unix" -> new LocalNbd();
                default -> new OpenNbd(ListenAddress.parse(text));
              });

  private static final Section<Tls> TLS =
      Section.of(
              Tls.class,
              "tls",
              "The server's TLS certificate and key; the files are reloaded when they change")
          .required("certificate", Scalars.PATH, "the certificate chain in PEM format")
          .required("key", Scalars.PATH, "the private key in PEM format");

  private static final Section<ServedPool> POOL =
      Section.of(
              ServedPool.class,
              "servedPool",
              "A Lumeo pool that the server opens and exports over NBD")
          .required("directory", Scalars.PATH, "the pool directory; the pool is created if it does not exist")
          .defaulting(
              "nbd",
              NBD,
              "unix",
              "the NBD listener: none, unix, or a loopback address (unauthenticated) in"
                  + " addition to the socket")
          .optional(
              "socket", Scalars.PATH, "the Unix socket (default: nbd.sock in the pool directory)")
          .checked(ServerSettings::checkNbd);

  public static final Section<ServerSettings> SECTION =
      Section.of(
              ServerSettings.class,
              "server",
              "Settings of the API and console server; changes take effect after a restart")
          .defaulting(
              "listen",
              LISTEN,
              "127.0.0.1:9000",
              "the listen address of the console and the API; a non-loopback address"
                  + " requires 'tls'")
          .list(
              "names",
              Scalars.HOST_NAME,
              "host names to accept in addition to the listen address and 'localhost'")
          .list(
              "proxies",
              Scalars.IP_ADDRESS,
              "reverse proxies that are trusted to report the client address")
          .optional("tls", TLS, "the TLS certificate and key")
          .optional(
              "oidc",
              ProviderSettings.SECTION,
              "an OpenID Connect provider for login")
          .optional(
              "pool",
              POOL,
              "the pool to export; also list it under 'hosts' to manage it")
          .checked(ServerSettings::checkTls);

  /// The server's TLS certificate and key.
  public record Tls(Path certificate, Path key) {}

  /// A Lumeo pool exported over NBD.
  public record ServedPool(Path directory, Nbd nbd, Optional<Path> socket) {}

  /// The NBD listener setting.
  public sealed interface Nbd {}

  /// NBD is disabled.
  public record NoNbd() implements Nbd {}

  /// NBD on a Unix socket owned by the server's user.
  public record LocalNbd() implements Nbd {}

  /// NBD on the Unix socket and, unauthenticated, on TCP.
  public record OpenNbd(ListenAddress address) implements Nbd {}

  /// Without TLS, passwords and tokens would cross the network in clear.
  private static void checkTls(Values values) {
    var listen = values.find("listen", ListenAddress.class).orElse(null);
    if (listen != null && !listen.isLoopback() && !values.has("tls")) {
      values.mistake(
          "listen",
          ("%s is reachable from other machines, and passwords would be sent unencrypted;"
              + " configure 'tls', or listen on 127.0.0.1")
              .formatted(listen));
    }
  }

  private static void checkNbd(Values values) {
    if (values.find("nbd", Nbd.class).orElse(null) instanceof OpenNbd(var address)
        && !address.isLoopback()) {
      values.mistake(
          "nbd",
          "%s is reachable from other machines, and NBD has no authentication; use 127.0.0.1"
              .formatted(address));
    }
  }
}
