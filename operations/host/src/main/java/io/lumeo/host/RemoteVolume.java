package io.lumeo.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.host.kernel.ServerCalls;
import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.nbd.NbdControlRequest.RequestedHolder;
import io.lumeo.nbd.NbdExportName;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.nbd.client.NbdRefusalException;
import io.lumeo.nbd.server.NbdServer;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/// A volume that another machine serves over NBD with TLS. Each call makes a new connection, and
/// throws [StorageException.Unavailable] if repeating it may help.
///
/// @param export its name, or its UUID once that is known
/// @param credentials the absolute path of an [NbdCredentialsReader] directory
/// @param takeOver whether attaching it displaces another writer
/// @param sizeBytes its size when it was looked up
public record RemoteVolume(
    String host, int port, String export, String credentials, boolean takeOver, long sizeBytes) {
  private static final String SCHEME = "nbds://";
  private static final Pattern ADDRESS =
      Pattern.compile(SCHEME + "(?:\\[([\\w:.%]+)]|([\\w.-]+))(?::(\\d{1,5}))?/([\\w.+@-]+)");
  private static final int MAX_PORT = 65_535;

  private interface ServerCall<T> {
    T apply(SocketAddress address, SSLContext tls) throws IOException;
  }

  /// Whether the text has the scheme `nbds`.
  public static boolean isAddress(String text) {
    return text.startsWith(SCHEME);
  }

  /// Parses `nbds://HOST[:PORT]/VOLUME`.
  ///
  /// @throws StorageException if it is malformed
  public static RemoteVolume parse(String address, Path credentials, boolean takeOver)
      throws StorageException {
    var parts = ADDRESS.matcher(address);
    boolean matches = parts.matches();
    int port =
        matches && parts.group(3) != null
            ? Integer.parseInt(parts.group(3))
            : NbdServer.DEFAULT_PORT;
    if (!matches || port > MAX_PORT) {
      throw new StorageException.InvalidArgument(
          "'%s' is not an address; expected nbds://HOST[:PORT]/VOLUME, and the certificates in --credentials"
              .formatted(HumanFormat.sanitize(address)));
    }
    return new RemoteVolume(
        Objects.requireNonNullElse(parts.group(1), parts.group(2)),
        port,
        parts.group(4),
        credentials.toAbsolutePath().normalize().toString(),
        takeOver,
        0);
  }

  public String address() {
    return SCHEME + server() + "/" + export;
  }

  /// The same volume by its UUID, with its current size.
  ///
  /// @throws IOException if the server is unreachable or refuses
  public RemoteVolume resolve() throws IOException {
    var reply = control(NbdControlRequest.Operation.IDENTIFY, null);
    return new RemoteVolume(host, port, reply.uuid(), credentials, takeOver, reply.sizeBytes());
  }

  /// Asks the server about the volume. Only a reconnecting client can open a volume that another
  /// gateway serves.
  ///
  /// @throws IOException if the server is unreachable or refuses
  public GatewayDirectory.ExportState inspect() throws IOException {
    return call(
        (address, tls) -> {
          try (var client =
              NbdClient.connect(
                  address, NbdExportName.SHARED + NbdExportName.RECONNECT + export, tls)) {
            return GatewayDirectory.ExportState.of(client);
          }
        },
        StorageException.Unavailable::new);
  }

  /// The ID of its [Attachment]. It is not the UUID, with which a server could name a volume of
  /// this host.
  public String localId() throws IOException {
    return hash(
        new NbdCredentialsReader(Path.of(credentials)).certificate().getSubjectX500Principal()
            + "/"
            + export);
  }

  /// A query may be refused temporarily, as by a gateway whose cluster is starting.
  NbdControlRequest.ControlReply control(
      NbdControlRequest.Operation operation, @Nullable RequestedHolder holder) throws IOException {
    return call(
        (address, tls) ->
            NbdClient.control(address, new NbdControlRequest(operation, export, holder), tls, null),
        switch (operation) {
          case ATTACH, TAKE_OVER ->
              reason ->
                  new StorageException.Busy(
                      reason
                          + (takeOver
                              ? ""
                              : " (--take-over displaces a writer whose machine is down)"));
          case RELEASE -> StorageException.Denied::new;
          case IDENTIFY, CHECK, FROZEN, THAWED, DECLINE, DISCONNECT ->
              StorageException.Unavailable::new;
        });
  }

  /// Identifies this machine across reboots, without revealing its machine ID.
  static String machine() throws IOException {
    var file = Path.of("/etc/machine-id");
    return hash(SCHEME + (Files.exists(file) ? Files.readString(file) : ""));
  }

  /// The reason why a new connection fails, if it does.
  Optional<String> problem() {
    try {
      resolve();
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  /// Makes the text of a server safe for a terminal.
  static String printable(@Nullable String text) {
    return String.valueOf(text).replaceAll("\\P{Print}", "?");
  }

  private static String hash(String text) {
    return UUID.nameUUIDFromBytes(text.getBytes(UTF_8)).toString();
  }

  private String server() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }

  private <T> T call(ServerCall<T> call, Function<String, StorageException> refusal)
      throws IOException {
    var reader = new NbdCredentialsReader(Path.of(credentials));
    var tls = reader.context();
    var address = new InetSocketAddress(host, port);
    if (address.isUnresolved()) {
      throw unreachable("the host name is unknown");
    }
    try {
      return ServerCalls.withTimeout(() -> call.apply(address, tls));
    } catch (IOException e) {
      throw switch (e) {
        case SSLException failure -> reader.explain(server(), failure);
        case StorageException.Unsupported _, InterruptedIOException _ -> e;
        case NbdRefusalException failure ->
            refusal.apply("%s refuses: %s".formatted(server(), printable(failure.reason())));
        case StorageException.NotFound _ ->
            new StorageException.NotFound(printable(e.getMessage()));
        default -> unreachable(printable(e.getMessage()));
      };
    }
  }

  private StorageException unreachable(String reason) {
    return new StorageException.Unavailable(
        "cannot reach %s: %s; check the address, the server and the firewall"
            .formatted(server(), reason));
  }
}
