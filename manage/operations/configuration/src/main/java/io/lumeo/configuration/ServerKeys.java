package io.lumeo.configuration;

import io.lumeo.configuration.ServerSettings.ServedPool;
import io.lumeo.configuration.ServerSettings.Tls;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The keys of `server:`.
final class ServerKeys {
  private static final String ADDRESS =
      "(\\[[0-9A-Fa-f:.]+\\]|[A-Za-z0-9][A-Za-z0-9.-]*):[0-9]{1,5}";

  private static final Scalar<ListenAddress> LISTENING =
      Scalar.matching(
          "an address and a port such as 127.0.0.1:9000",
          "^%s$".formatted(ADDRESS),
          ListenAddress::parse);
  private static final Scalar<ServerSettings.Nbd> NBD_PLACE =
      Scalar.matching(
          "none, unix, or an address such as 127.0.0.1:10809",
          "^(none|unix|%s)$".formatted(ADDRESS),
          text ->
              switch (text) {
                case "none" -> new ServerSettings.NoNbd();
                case "unix" -> new ServerSettings.LocalNbd();
                default -> new ServerSettings.OpenNbd(ListenAddress.parse(text));
              });

  private static final ListenAddress USUAL = new ListenAddress("127.0.0.1", 9000);

  private static final Key<ListenAddress> LISTEN =
      Key.defaulting(
          "listen",
          LISTENING,
          USUAL,
          "127.0.0.1:9000",
          "where the console and the API are; beyond this machine only with 'tls'");
  private static final Key<List<String>> NAMES =
      Key.defaulting(
          "names",
          Listing.of(Scalars.HOST_NAME),
          List.of(),
          "[]",
          "by which it is called besides its address and 'localhost': others are refused");

  private static final Key<List<InetAddress>> PROXIES =
      Key.defaulting(
          "proxies",
          Listing.of(Scalars.IP_ADDRESS),
          List.of(),
          "[]",
          "reverse proxies by which others come: they are believed when they say for whom they ask");

  private static final Key<Path> CERTIFICATE =
      Key.required("certificate", Scalars.PATH, "the chain of certificates, in PEM");
  private static final Key<Path> KEY =
      Key.required("key", Scalars.PATH, "the private key of the first of them, in PEM");
  private static final Key<Tls> TLS =
      Key.optional(
          "tls",
          Section.of(
              "tls",
              "How the server proves who it is; the files are read again when they change",
              List.of(CERTIFICATE, KEY),
              values -> new Tls(values.get(CERTIFICATE), values.get(KEY))),
          "how it proves who it is");

  private static final Key<ProviderSettings> OIDC =
      Key.optional(
          "oidc",
          ProviderKeys.SHAPE,
          "an OpenID provider by which people can log in, if there is one");

  private static final Key<Path> FOLDER =
      Key.required("folder", Scalars.PATH, "the pool's files; made if there are none");
  private static final Key<ServerSettings.Nbd> NBD =
      Key.defaulting(
          "nbd",
          NBD_PLACE,
          new ServerSettings.LocalNbd(),
          "unix",
          "where its volumes are served: none, unix, or besides the socket an address of this"
              + " machine, where no password is asked for");
  private static final Key<Path> SOCKET =
      Key.optional("socket", Scalars.PATH, "the Unix socket; without it, nbd.sock in the folder");
  private static final Key<ServedPool> POOL =
      Key.optional(
          "pool",
          Section.of(
                  "servedPool",
                  "A pool of Lumeo's own that the server has open and serves over NBD",
                  List.of(FOLDER, NBD, SOCKET),
                  values ->
                      new ServedPool(values.get(FOLDER), values.get(NBD), values.find(SOCKET)))
              .checked(ServerKeys::nbdStaysHere),
          "the pool that it serves itself; to be looked after it is one of 'hosts' too");

  static final Section<ServerSettings> SHAPE =
      Section.of(
              "server",
              "What 'lumeo serve' serves, and where; a change holds from its next start on",
              List.of(LISTEN, NAMES, PROXIES, TLS, OIDC, POOL),
              values ->
                  new ServerSettings(
                      values.get(LISTEN),
                      values.get(NAMES),
                      values.get(PROXIES),
                      values.find(TLS),
                      values.find(OIDC),
                      values.find(POOL)))
          .checked(ServerKeys::othersNeedTls);

  static final ServerSettings STANDARD =
      new ServerSettings(
          USUAL, List.of(), List.of(), Optional.empty(), Optional.empty(), Optional.empty());

  private ServerKeys() {}

  /// Without TLS, passwords and tokens would cross the network in clear.
  private static void othersNeedTls(Values values, Reading reading) {
    var listen = values.find(LISTEN);
    if (listen.isPresent() && !listen.get().isLoopback() && !values.isWritten(TLS)) {
      reading.mistake(
          values.place(LISTEN),
          Section.join(values.path(), LISTEN.name()),
          "%s is reached from beyond this machine, where passwords could be read on the way; give 'tls' a certificate, or listen on 127.0.0.1"
              .formatted(listen.get()));
    }
  }

  private static void nbdStaysHere(Values values, Reading reading) {
    if (values.find(NBD).orElse(null) instanceof ServerSettings.OpenNbd(var address)
        && !address.isLoopback()) {
      reading.mistake(
          values.place(NBD),
          Section.join(values.path(), NBD.name()),
          "%s is reached from beyond this machine, and NBD asks nobody for a password; use 127.0.0.1"
              .formatted(address));
    }
  }
}
