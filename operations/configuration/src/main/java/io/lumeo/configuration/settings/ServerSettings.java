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
              "How the server proves who it is; the files are read again when they change")
          .required("certificate", Scalars.PATH, "the chain of certificates, in PEM")
          .required("key", Scalars.PATH, "the private key of the first of them, in PEM");

  private static final Section<ServedPool> POOL =
      Section.of(
              ServedPool.class,
              "servedPool",
              "A pool of Lumeo's own that the server has open and serves over NBD")
          .required("directory", Scalars.PATH, "the pool's files; made if there are none")
          .defaulting(
              "nbd",
              NBD,
              "unix",
              "where its volumes are served: none, unix, or besides the socket an address of this machine, where no password is asked for")
          .optional(
              "socket", Scalars.PATH, "the Unix socket; without it, nbd.sock in the directory")
          .checked(ServerSettings::checkNbd);

  public static final Section<ServerSettings> SECTION =
      Section.of(
              ServerSettings.class,
              "server",
              "What the server serves, and where; a change holds from its next start on")
          .defaulting(
              "listen",
              LISTEN,
              "127.0.0.1:9000",
              "where the console and the API are; beyond this machine only with 'tls'")
          .list(
              "names",
              Scalars.HOST_NAME,
              "by which it is called besides its address and 'localhost': others are refused")
          .list(
              "proxies",
              Scalars.IP_ADDRESS,
              "reverse proxies by which others come: they are believed when they say for whom they ask")
          .optional("tls", TLS, "how it proves who it is")
          .optional(
              "oidc",
              ProviderSettings.SECTION,
              "an OpenID provider by which people can log in, if there is one")
          .optional(
              "pool",
              POOL,
              "the pool that it serves itself; to be looked after it is one of 'hosts' too")
          .checked(ServerSettings::checkTls);

  /// The server's TLS certificate and key.
  public record Tls(Path certificate, Path key) {}

  /// A pool of Lumeo's own that is served over NBD.
  public record ServedPool(Path directory, Nbd nbd, Optional<Path> socket) {}

  /// Where NBD listens.
  public sealed interface Nbd {}

  /// Nowhere.
  public record NoNbd() implements Nbd {}

  /// On the Unix socket, which belongs to whoever runs the server.
  public record LocalNbd() implements Nbd {}

  /// On the socket, and on TCP, where it asks for no password.
  public record OpenNbd(ListenAddress address) implements Nbd {}

  /// Without TLS, passwords and tokens would cross the network in clear.
  private static void checkTls(Values values) {
    var listen = values.find("listen", ListenAddress.class).orElse(null);
    if (listen != null && !listen.isLoopback() && !values.has("tls")) {
      values.mistake(
          "listen",
          "%s is reached from beyond this machine, where passwords could be read on the way; give 'tls' a certificate, or listen on 127.0.0.1"
              .formatted(listen));
    }
  }

  private static void checkNbd(Values values) {
    if (values.find("nbd", Nbd.class).orElse(null) instanceof OpenNbd(var address)
        && !address.isLoopback()) {
      values.mistake(
          "nbd",
          "%s is reached from beyond this machine, and NBD asks nobody for a password; use 127.0.0.1"
              .formatted(address));
    }
  }
}
