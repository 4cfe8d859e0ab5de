package io.lumeo.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.block.holder.HolderLifetime;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.block.linux.ChannelDescriptors;
import io.lumeo.common.BoundedProbes;
import io.lumeo.common.UnixSockets;
import io.lumeo.common.json.Json;
import io.lumeo.filesystem.SysfsBlockDevice;
import io.lumeo.host.kernel.KernelDevices;
import io.lumeo.host.kernel.ServerCalls;
import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.nbd.NbdControlRequest.Operation;
import io.lumeo.nbd.NbdControlRequest.RequestedHolder;
import io.lumeo.nbd.NbdExportName;
import io.lumeo.nbd.client.LocalNbdExport;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.nbd.client.NbdRefusalException;
import io.lumeo.nbd.server.NbdAllocationContext;
import io.lumeo.storage.naming.RbdAddress;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The origin of an attached device's data.
///
/// @param address a block device, an NBD URI, or an [RbdAddress]
/// @param generation the sequence number of a block device
/// @param claim the ID of its [VolumeHolder] at an NBD server; or null
/// @param remote null unless the volume is reached over TLS
@RecordBuilder
public record VolumeSource(
    String address,
    boolean readOnly,
    @Nullable Long generation,
    @Nullable String claim,
    @Nullable RemoteVolume remote)
    implements VolumeSourceRecordBuilder.With {

  private static final BoundedProbes SERVER_PROBES = new BoundedProbes(Duration.ofSeconds(5));
  private static final int GREETING_BYTES = 18;

  /// A source without a holder is temporary. Nobody would force it off if its process is killed.
  private static final int TEMPORARY_RECONNECT_SECONDS = 600;

  private static final String TLS_OBJECT = "tls";
  private static final Pattern UNIX = Pattern.compile("nbd\\+unix:///([^?]*)\\?socket=(.+)");
  private static final Pattern TCP = Pattern.compile("nbd://\\[?([^/\\]]+)]?:(\\d+)/(.*)");

  /// A source without a holder: a device, or the export of a temporary server.
  public VolumeSource(String address, boolean readOnly) {
    this(address, readOnly, null, null, null);
  }

  public static VolumeSource of(RemoteVolume volume, boolean readOnly) {
    return new VolumeSource(volume.address(), readOnly, null, null, volume).held();
  }

  /// An export of the NBD server at a Unix socket.
  public static VolumeSource nbd(String socket, String export, boolean readOnly) {
    return new VolumeSource(
            "nbd+unix:///%s?socket=%s".formatted(URLEncoder.encode(export, UTF_8), socket),
            readOnly)
        .held();
  }

  /// A volume at its own address. An NBD export is opened by UUID, so that a reconnection cannot
  /// reach another volume that has taken its name.
  public static VolumeSource of(String address, String uuid, boolean readOnly) {
    return new VolumeSource(
            address.replaceFirst(
                "^(nbd[^:]*://[^/]*/)[^?]*", "$1" + Matcher.quoteReplacement(uuid)),
            readOnly)
        .held();
  }

  /// Returns this source for one attachment only: with a new holder ID, or the current block
  /// device.
  VolumeSource pinned() throws IOException {
    if (isDevice()) {
      return new VolumeSource(address, readOnly, deviceSequence(), null, null);
    }
    return claim == null ? this : held();
  }

  private VolumeSource held() {
    return address.startsWith("nbd")
        ? with().generation(null).claim(UUID.randomUUID().toString()).build()
        : this;
  }

  /// Records the holder at its NBD server. No other server knows its ID, so a connection that is
  /// redirected to another one gets no data.
  ///
  /// @param record a file that exists as long as the attachment
  /// @param owner the user who must be serving a Unix socket; null for any
  /// @throws StorageException.Busy if the volume has another writer
  void acquire(Path record, @Nullable String owner) throws IOException {
    if (claim != null) {
      var _ =
          control(
              remote != null && remote.takeOver() ? Operation.TAKE_OVER : Operation.ATTACH,
              holder(remote == null ? HolderLifetime.ofPath(record) : null),
              owner);
    }
  }

  /// Sends a request about its holder.
  NbdControlRequest.ControlReply request(Operation operation) throws IOException {
    return control(operation, holder(null), null);
  }

  boolean hasHolder() {
    return claim != null;
  }

  /// Its export for a client that needs no QEMU, if it is a volume of a local pool or gateway.
  ///
  /// @param isCompanion whether the connection's first write must not fence that of the device
  Optional<LocalNbdExport> localExport(@Nullable String owner, boolean isCompanion) {
    return socket()
        .filter(_ -> hasHolder())
        .map(socket ->
            new LocalNbdExport(
                socket,
                new NbdExportName(
                        isCompanion,
                        false,
                        false,
                        true,
                        export().orElseThrow().name(),
                        Objects.requireNonNull(claim))
                    .toString(),
                owner));
  }

  private RequestedHolder holder(@Nullable HolderLifetime lifetime) throws IOException {
    return new RequestedHolder(
        Objects.requireNonNull(claim),
        !readOnly,
        VolumeHolder.hostName(),
        RemoteVolume.machine(),
        lifetime);
  }

  private NbdControlRequest.ControlReply control(
      Operation operation, @Nullable RequestedHolder holder, @Nullable String owner)
      throws IOException {
    if (remote != null) {
      return remote.control(operation, holder);
    }
    var export = export().orElseThrow(this::unsupported);
    try {
      return ServerCalls.withTimeout(() ->
          NbdClient.control(
              export.server(),
              new NbdControlRequest(operation, export.name(), holder),
              null,
              owner));
    } catch (NbdRefusalException e) {
      throw new StorageException.Busy(RemoteVolume.printable(e.reason()));
    } catch (StorageException | InterruptedIOException e) {
      throw e;
    } catch (IOException e) {
      throw new StorageException.Unavailable(
          "cannot reach %s: %s; check its server".formatted(address, e.getMessage()));
    }
  }

  /// Whether both name the same volume at the same server, in the same mode.
  boolean isSameAs(VolumeSource other) {
    return readOnly == other.readOnly
        && (export().isPresent() ? export().equals(other.export()) : address.equals(other.address));
  }

  /// The arguments for QEMU that [#blockdev] refers to.
  List<String> tlsArguments() {
    return remote == null
        ? List.of()
        : List.of(
            "--object",
            Json.writeString(
                Map.of(
                    "qom-type",
                    "tls-creds-x509",
                    "id",
                    TLS_OBJECT,
                    "endpoint",
                    "client",
                    "dir",
                    remote.credentials())));
  }

  /// The block device, unless it is gone or another has taken its path.
  Optional<Path> device() throws IOException {
    var node = Path.of(address);
    return Files.exists(node) && Objects.equals(generation, deviceSequence())
        ? Optional.of(node.toRealPath())
        : Optional.empty();
  }

  private @Nullable Long deviceSequence() throws IOException {
    return SysfsBlockDevice.of(Path.of(address)).sequence().orElse(null);
  }

  /// Whether a new connection would get this size. A gateway learns it with its next heartbeat.
  boolean hasGrownTo(long sizeBytes) throws IOException {
    return socket().isEmpty() || control(Operation.IDENTIFY, null, null).sizeBytes() >= sizeBytes;
  }

  /// @param name without a prefix
  private record Export(SocketAddress server, String name) {}

  private Optional<Export> export() {
    var unix = UNIX.matcher(address);
    var tcp = TCP.matcher(address);
    if (unix.matches()) {
      return Optional.of(
          new Export(UnixDomainSocketAddress.of(unix.group(2)), withoutPrefix(unix.group(1))));
    }
    return tcp.matches()
        ? Optional.of(
            new Export(
                new InetSocketAddress(tcp.group(1), Integer.parseInt(tcp.group(2))),
                withoutPrefix(tcp.group(3))))
        : Optional.empty();
  }

  private static String withoutPrefix(String encoded) {
    return NbdExportName.parse(URLDecoder.decode(encoded, UTF_8)).volume();
  }

  /// The reason why I/O waits for its server, if that is on this host or is asked over TLS.
  Optional<String> serverProblem() {
    if (remote != null) {
      return remote.problem();
    }
    // Connecting hangs if the server's backlog is full, or its directory hangs.
    return socket()
        .flatMap(socket ->
            SERVER_PROBES
                .ask(
                    socket,
                    () ->
                        UnixSockets.isListening(socket)
                            ? Optional.<String>empty()
                            : Optional.of("no server is listening on " + socket))
                .orElseGet(this::noAnswer));
  }

  /// As [#serverProblem], but within seconds, and also for a server that listens and does not
  /// answer. Empty if the caller may not ask.
  Optional<String> probeServer() {
    return SERVER_PROBES.ask(this, this::askServer).orElseGet(this::noAnswer);
  }

  private Optional<String> askServer() {
    if (!TrustedDirectory.callerIsRoot() && !isSocketAccessible()) {
      return Optional.empty();
    }
    if (socket().isEmpty() || !hasHolder()) {
      return serverProblem();
    }
    try {
      var _ = ServerCalls.withTimeout(this::readGreeting);
      return Optional.empty();
    } catch (IOException _) {
      return serverProblem();
    }
  }

  /// Any request about a volume would wait for a snapshot that is being committed.
  private int readGreeting() throws IOException {
    try (var channel = SocketChannel.open(UnixDomainSocketAddress.of(socket().orElseThrow()))) {
      return channel.read(ByteBuffer.allocate(GREETING_BYTES));
    }
  }

  /// Whether it is certain that nobody listens on its Unix socket. A timeout does not show that.
  boolean isServerGone() {
    return socket()
        .flatMap(socket -> SERVER_PROBES.ask(socket, () -> !UnixSockets.isListening(socket)))
        .orElse(false);
  }

  /// Whether it is certain that a signal has stopped the process that listens on its Unix socket.
  boolean isServerStopped() {
    return socket()
        .flatMap(socket -> SERVER_PROBES.ask(socket, () -> isListenerStopped(socket)))
        .orElse(false);
  }

  private static boolean isListenerStopped(Path socket) {
    try (var channel = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      return HolderLifetime.ofPeer(ChannelDescriptors.of(channel)).isStopped();
    } catch (IOException _) {
      return false; // nobody listens
    }
  }

  /// Whether a failure to connect is that of the server, and not of the caller's permissions or
  /// namespace.
  boolean isSocketAccessible() {
    return socket()
        .filter(it ->
            Files.isWritable(it)
                || (Files.notExists(it) && Files.isDirectory(it.resolveSibling("."))))
        .isPresent();
  }

  private Optional<String> noAnswer() {
    return Optional.of(
        "the server at %s does not answer".formatted(socket().map(Path::toString).orElse(address)));
  }

  boolean isDevice() {
    return address.startsWith("/");
  }

  /// The socket of its NBD server, if that is a Unix socket.
  Optional<Path> socket() {
    var unix = UNIX.matcher(address);
    return unix.matches() ? Optional.of(Path.of(unix.group(2))) : Optional.empty();
  }

  /// The options of QEMU's `blockdev-add`.
  ///
  /// @param trimZeroes whether a trimmed range must read as zeroes
  Map<String, Object> blockdev(String node, boolean trimZeroes) throws StorageException {
    var options = new HashMap<String, Object>();
    options.putAll(Map.of("node-name", node, "read-only", readOnly, "discard", "unmap"));
    var unix = UNIX.matcher(address);
    var tcp = TCP.matcher(address);
    if (remote != null) {
      var server =
          Map.of(
              "type",
              "inet",
              "host",
              remote.host(),
              "port",
              String.valueOf(remote.port()),
              "keep-alive",
              true);
      options.putAll(nbdOptions(server, NbdExportName.RECONNECT + remote.export(), trimZeroes));
      options.put("tls-creds", TLS_OBJECT);
    } else if (unix.matches()) {
      options.putAll(
          nbdOptions(Map.of("type", "unix", "path", unix.group(2)), unix.group(1), trimZeroes));
      if (claim != null) {
        // The directory's owner can replace the socket. Another Lumeo server rejects the holder's
        // ID, and any other program lacks this context, which QEMU requires in every handshake.
        options.put("x-dirty-bitmap", NbdAllocationContext.SPACE.contextName());
      }
    } else if (tcp.matches()) {
      var server = Map.of("type", "inet", "host", tcp.group(1), "port", tcp.group(2));
      options.putAll(nbdOptions(server, tcp.group(3), trimZeroes));
    } else if (isDevice()) {
      options.putAll(Map.of("driver", "host_device", "filename", address));
    } else {
      options.putAll(rbdOptions(RbdAddress.parse(address).orElseThrow(this::unsupported)));
    }
    return options;
  }

  /// As [#blockdev], for a second connection whose first write must not fence the first.
  Map<String, Object> companionBlockdev(String node) throws StorageException {
    var options = blockdev(node, false);
    options.computeIfPresent("export", (_, name) -> NbdExportName.SHARED + name);
    return options;
  }

  /// The environment that QEMU needs: it has no option for a Ceph keyring.
  List<String> environment() {
    return RbdAddress.parse(address)
        .map(it -> it.options().get("keyring"))
        .map(file -> "CEPH_KEYRING=" + file)
        .stream()
        .toList();
  }

  private Map<String, Object> nbdOptions(Map<String, ?> server, String export, boolean trimZeroes) {
    var name =
        new NbdExportName(
                false,
                trimZeroes && !readOnly,
                false,
                claim != null || !readOnly,
                withoutPrefix(export),
                Objects.requireNonNullElse(claim, ""))
            .toString();
    return Map.of(
        "driver",
        "nbd",
        "server",
        server,
        "export",
        name,
        "reconnect-delay",
        hasHolder() ? KernelDevices.RECONNECT_SECONDS : TEMPORARY_RECONNECT_SECONDS);
  }

  private static Map<String, Object> rbdOptions(RbdAddress rbd) {
    var path = List.of(rbd.image().split("/", -1));
    var options = new HashMap<String, Object>();
    options.putAll(Map.of("driver", "rbd", "pool", path.getFirst(), "image", path.getLast()));
    options.put("cache", Map.of("direct", true)); // or else killing the proxy would lose writes
    options.compute("namespace", (_, _) -> path.size() == 3 ? path.get(1) : null);
    options.compute("snapshot", (_, _) -> rbd.snapshot());
    options.compute("conf", (_, _) -> rbd.options().get("conf"));
    options.compute("user", (_, _) -> rbd.options().get("id"));
    return options;
  }

  private StorageException unsupported() {
    return new StorageException.Unsupported(
        "cannot attach %s; use a Unix socket, or give the nbds:// address and --credentials"
            .formatted(address));
  }
}
