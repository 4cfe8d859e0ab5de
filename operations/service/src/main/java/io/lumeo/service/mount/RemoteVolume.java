package io.lumeo.service.mount;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.nbd.NbdAttachmentId;
import io.lumeo.nbd.NbdContentId;
import io.lumeo.nbd.NbdExportPrefix;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.nbd.client.NbdRefusalException;
import io.lumeo.nbd.server.NbdServer;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/// A volume that another machine serves over NBD with TLS. Each call makes a new connection, and
/// throws [StorageException.Failed] if repeating it may help.
///
/// @param export its name, or its UUID once that is known
/// @param credentials the absolute path of an [NbdCredentialsReader] directory
/// @param takeOver whether attaching it displaces another writer
/// @param sizeBytes its size when it was looked up
/// @param generation that of its [NbdContentId] at that time
public record RemoteVolume(
    String host,
    int port,
    String export,
    String credentials,
    boolean takeOver,
    long sizeBytes,
    long generation) {
  private static final String SCHEME = "nbds://";
  private static final Pattern ADDRESS =
      Pattern.compile(SCHEME + "(?:\\[([\\w:.%]+)]|([\\w.-]+))(?::(\\d{1,5}))?/([\\w.+@-]+)");
  private static final int MAX_PORT = 65_535;

  /// That of the server's handshake.
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private interface ClientCall<T> {
    T apply(NbdClient client) throws IOException;
  }

  /// Whether the text has the scheme `nbds`.
  public static boolean isAddress(String text) {
    return text.startsWith(SCHEME);
  }

  static RemoteVolume parse(String address, Path credentials, boolean takeOver)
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
        0,
        0);
  }

  String address() {
    return SCHEME + server() + "/" + export;
  }

  /// The same volume by its UUID, with its current size.
  RemoteVolume resolve() throws IOException {
    return call(
        NbdExportPrefix.IDENTIFY,
        client ->
            new RemoteVolume(
                host,
                port,
                contentId(client).uuid(),
                credentials,
                takeOver,
                client.sizeBytes(),
                contentId(client).generation()));
  }

  GatewayDirectory.ExportState inspect() throws IOException {
    return call("", GatewayDirectory.ExportState::of);
  }

  /// The ID of its [Attachment]. It is not the UUID, with which a server could name a volume of
  /// this host.
  String localId() throws IOException {
    return hash(
        new NbdCredentialsReader(Path.of(credentials)).certificate().getSubjectX500Principal()
            + "/"
            + export);
  }

  /// Records a new attachment at the server.
  ///
  /// @return its ID; null for a read-only one that the server cannot record
  /// @throws StorageException.Busy if the volume has another writer
  @Nullable String attach(boolean writable) throws IOException {
    var machine = Path.of("/etc/machine-id");
    var id =
        new NbdAttachmentId(
                UUID.randomUUID().toString(),
                hash(SCHEME + (Files.exists(machine) ? Files.readString(machine) : "")),
                writable,
                NbdAttachmentId.sanitize(
                    Files.readAllLines(Path.of("/proc/sys/kernel/hostname")).getFirst()))
            .toString();
    var prefix = (takeOver ? NbdExportPrefix.TAKE_OVER : NbdExportPrefix.ATTACH) + id + "/";
    return call(prefix, NbdClient::description, StorageException.Busy::new).isEmpty() ? null : id;
  }

  /// Removes the record of [#attach], if it still exists.
  ///
  /// @throws StorageException.Denied if the server refuses
  void detach(String id) throws IOException {
    call(NbdExportPrefix.DETACH + id + "/", NbdClient::description, StorageException.Denied::new);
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

  private NbdContentId contentId(NbdClient client) throws StorageException {
    return NbdContentId.parse(client.description())
        .orElseThrow(() ->
            new StorageException.Unsupported(
                "%s does not identify its volumes; serve them with a current version of Lumeo"
                    .formatted(server())));
  }

  /// A refusal may be temporary, as that of a gateway whose cluster is starting.
  private <T> T call(String prefix, ClientCall<T> call) throws IOException {
    return call(prefix, call, StorageException.Failed::new);
  }

  private <T> T call(String prefix, ClientCall<T> call, Function<String, StorageException> refusal)
      throws IOException {
    var reader = new NbdCredentialsReader(Path.of(credentials));
    var tls = reader.context();
    var address = new InetSocketAddress(host, port);
    if (address.isUnresolved()) {
      throw unreachable("the host name is unknown");
    }
    // Only a reconnecting client can open a volume that another gateway serves.
    var name =
        prefix
            + (prefix.equals(NbdExportPrefix.IDENTIFY)
                ? ""
                : NbdExportPrefix.GENERATION + generation + "/")
            + NbdExportPrefix.RECONNECT
            + export;
    var task =
        new FutureTask<>(() -> {
          try (var client = NbdClient.connect(address, name, tls)) {
            return call.apply(client);
          }
        });
    Thread.ofPlatform().daemon().start(task);
    try {
      return task.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw switch (Objects.requireNonNull(e.getCause())) {
        case SSLException failure -> reader.explain(server(), failure);
        case StorageException.Unsupported failure -> failure;
        case NbdRefusalException failure ->
            refusal.apply("%s refuses: %s".formatted(server(), printable(failure.reason())));
        case StorageException.NotFound failure ->
            new StorageException.NotFound(printable(failure.getMessage()));
        case Throwable failure -> unreachable(printable(failure.getMessage()));
      };
    } catch (TimeoutException _) {
      throw unreachable("no answer within %d s".formatted(TIMEOUT.toSeconds()));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    } finally {
      task.cancel(true); // closes the socket
    }
  }

  private StorageException unreachable(String reason) {
    return new StorageException.Failed(
        "cannot reach %s: %s; check the address, the server and the firewall"
            .formatted(server(), reason));
  }
}
