package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigScalarType;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import io.lumeo.configuration.syntax.ConfigValues;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The settings of `lumeo up --config`.
///
/// @param names its host names besides its address; any other in a request suggests DNS rebinding
public record ServerSettings(
    ListenAddress listen,
    List<String> names,
    List<InetAddress> proxies,
    Optional<Tls> tls,
    Optional<OidcSettings> oidc,
    Optional<ServedPool> pool,
    boolean trustAdministrators) {
  private static final String ADDRESS =
      "(\\[[0-9A-Fa-f:.]+\\]|[A-Za-z0-9][A-Za-z0-9.-]*):[0-9]{1,5}";
  private static final ConfigScalarType<ListenAddress> LISTEN =
      ConfigScalarType.matching(
          "an address and a port such as 127.0.0.1:9000",
          "^%s$".formatted(ADDRESS),
          ListenAddress::parse);
  private static final ConfigScalarType<NbdListener> NBD =
      ConfigScalarType.matching(
          "none, unix, or an address such as 127.0.0.1:10809",
          "^(none|unix|%s)$".formatted(ADDRESS),
          text ->
              switch (text) {
                case "none" -> new NoNbd();
                case "unix" -> new UnixNbd();
                default -> new TcpNbd(ListenAddress.parse(text));
              });

  private static final ConfigSection<Tls> TLS =
      ConfigSection.of(
              Tls.class,
              "tls",
              "The server's TLS certificate and key; the files are reloaded when they change")
          .required("certificate", ConfigScalarTypes.PATH, "the certificate chain in PEM format")
          .required("key", ConfigScalarTypes.PATH, "the private key in PEM format");

  private static final ConfigSection<ServedPool> POOL =
      ConfigSection.of(
              ServedPool.class,
              "servedPool",
              "A Lumeo pool that the server opens and exports over NBD")
          .required(
              "directory",
              ConfigScalarTypes.PATH,
              "the pool directory; the first start creates the pool")
          .withDefault(
              "nbd",
              NBD,
              "unix",
              "the NBD listener: none, unix, or a TCP address alongside the Unix socket; loopback is unauthenticated, and any other address requires TLS and a grant")
          .optional(
              "socket",
              ConfigScalarTypes.PATH,
              "the Unix socket (default: nbd.sock in the pool directory)");

  public static final ConfigSection<ServerSettings> SECTION =
      ConfigSection.of(
              ServerSettings.class,
              "server",
              "Settings of the API and console server; changes take effect after a restart")
          .withDefault(
              "listen",
              LISTEN,
              "127.0.0.1:9000",
              "the listen address of the console and the API; a non-loopback address"
                  + " requires 'tls'")
          .list(
              "names",
              ConfigScalarTypes.HOST_NAME,
              "host names to accept in addition to the listen address and 'localhost'; they are also in the NBD certificate")
          .list(
              "proxies",
              ConfigScalarTypes.IP_ADDRESS,
              "reverse proxies that are trusted to report the client address")
          .optional("tls", TLS, "the TLS certificate and key")
          .optional("oidc", OidcSettings.SECTION, "an OpenID Connect provider for login")
          .optional("pool", POOL, "the pool to export; also list it under 'hosts' to manage it")
          .withDefault(
              "trustAdministrators",
              ConfigScalarTypes.BOOLEAN,
              "false",
              "whether administrators may name hosts, programs, files and environment variables through the API, which gives them the server's access to this machine")
          .withCheck(ServerSettings::checkTls);

  /// The server's TLS certificate and key.
  public record Tls(Path certificate, Path key) {}

  /// A Lumeo pool exported over NBD.
  public record ServedPool(Path directory, NbdListener nbd, Optional<Path> socket) {}

  /// The NBD listener setting.
  public sealed interface NbdListener {}

  /// NBD is disabled.
  public record NoNbd() implements NbdListener {}

  /// NBD on a Unix socket owned by the server's user.
  public record UnixNbd() implements NbdListener {}

  /// NBD on the Unix socket and on TCP.
  public record TcpNbd(ListenAddress address) implements NbdListener {}

  /// Without TLS, passwords and tokens would cross the network in clear.
  private static void checkTls(ConfigValues values) {
    var listen = values.find("listen", ListenAddress.class).orElse(null);
    if (listen != null && !listen.isLoopback() && !values.has("tls")) {
      values.addError(
          "listen",
          ("%s is reachable from other machines, and passwords would be sent unencrypted;"
                  + " configure 'tls', or listen on 127.0.0.1")
              .formatted(listen));
    }
  }
}
