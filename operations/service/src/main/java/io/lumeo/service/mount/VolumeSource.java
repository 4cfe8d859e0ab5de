package io.lumeo.service.mount;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.common.UnixSockets;
import io.lumeo.common.json.Json;
import io.lumeo.filesystem.SysfsBlockDevice;
import io.lumeo.nbd.NbdExportPrefix;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.storage.naming.RbdAddress;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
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
/// @param generation that of the volume's [NbdContentId] when it was attached, or the sequence
///   number of a block device; null if unknown
/// @param claim the ID under which the NBD server keeps other writers out, or records a remote
///   attachment; null if it does neither
/// @param remote null unless the volume is reached over TLS
public record VolumeSource(
    String address,
    boolean readOnly,
    @Nullable Long generation,
    @Nullable String claim,
    @Nullable RemoteVolume remote) {
  private static final String TLS_OBJECT = "tls";
  private static final Pattern UNIX = Pattern.compile("nbd\\+unix:///([^?]*)\\?socket=(.+)");
  private static final Pattern TCP = Pattern.compile("nbd://\\[?([^/\\]]+)]?:(\\d+)/(.*)");

  VolumeSource(String address, boolean readOnly) {
    this(address, readOnly, null, null, null);
  }

  static VolumeSource of(RemoteVolume volume, boolean readOnly) {
    return new VolumeSource(volume.address(), readOnly, null, null, volume);
  }

  /// An export of the NBD server at a Unix socket.
  static VolumeSource nbd(String socket, String export, boolean readOnly) {
    return new VolumeSource(
        "nbd+unix:///%s?socket=%s".formatted(URLEncoder.encode(export, UTF_8), socket), readOnly);
  }

  /// A volume at its own address. An NBD export is opened by UUID, so that a reconnection cannot
  /// reach another volume that has taken its name.
  static VolumeSource of(String address, String uuid, boolean readOnly) {
    return withExport(address, NbdExportPrefix.RECONNECT + uuid, readOnly);
  }

  /// A cluster's volume at its own address.
  static VolumeSource ofCluster(
      String address, String uuid, Collection<String> tags, boolean readOnly) {
    return withExport(address, URLEncoder.encode(gatewayExport(uuid, tags), UTF_8), readOnly);
  }

  /// The name of a volume's current attachment at a gateway. With [NbdExportPrefix#RECONNECT], the
  /// client could take over a volume that another host has mounted.
  static String gatewayExport(String uuid, Collection<String> tags) {
    return uuid
        + VolumeTags.attachmentIn(tags).map(id -> VolumeTags.ATTACHMENT_SEPARATOR + id).orElse("");
  }

  private static VolumeSource withExport(String address, String export, boolean readOnly) {
    return new VolumeSource(
        address.replaceFirst("^(nbd[^:]*://[^/]*/)[^?]*", "$1" + Matcher.quoteReplacement(export)),
        readOnly);
  }

  /// Returns this source for the volume's current content only: after a rollback, its I/O fails. A
  /// remote one is recorded at its server until [#release].
  VolumeSource pinned() throws IOException {
    if (isDevice()) {
      return new VolumeSource(address, readOnly, deviceSequence(), null, null);
    }
    if (remote != null) {
      return new VolumeSource(
          address, readOnly, remote.generation(), remote.attach(!readOnly), remote);
    }
    var export = export().orElse(null);
    var id = readOnly ? null : UUID.randomUUID().toString();
    try {
      return export == null
          ? this
          : NbdClient.identify(export.server(), export.name())
              .map(content -> new VolumeSource(address, readOnly, content.generation(), id, null))
              .orElse(this);
    } catch (IOException e) {
      throw new StorageException.Failed("cannot attach %s: %s".formatted(address, e.getMessage()));
    }
  }

  /// Tells a remote server that the attachment has ended. Idempotent.
  void release() throws IOException {
    if (remote != null && claim != null) {
      remote.detach(claim);
    }
  }

  /// Whether its server, on this host, has one of these addresses.
  boolean isServedBy(List<SocketAddress> addresses) throws IOException {
    var socket = socket().filter(Files::exists);
    for (var other : addresses) {
      if (socket.isPresent()
          && other instanceof UnixDomainSocketAddress unix
          && Files.isSameFile(socket.get(), unix.getPath())) {
        return true;
      }
    }
    return export().filter(it -> addresses.contains(it.server())).isPresent();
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
    var export = export().orElse(null);
    if (export == null || socket().isEmpty()) {
      return true; // the root helper has no network access
    }
    try (var client = NbdClient.connect(export.server(), export.name())) {
      return client.sizeBytes() >= sizeBytes;
    }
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
    var name = URLDecoder.decode(encoded, UTF_8);
    return name.substring(name.lastIndexOf('/') + 1);
  }

  /// The reason why I/O waits for its server, if that is on this host or is asked over TLS.
  Optional<String> serverProblem() {
    if (remote != null) {
      return remote.problem();
    }
    return socket()
        .filter(socket -> !UnixSockets.isListening(socket))
        .map("no server is listening on %s"::formatted);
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
      options.putAll(nbdOptions(server, NbdExportPrefix.RECONNECT + remote.export(), trimZeroes));
      options.put("tls-creds", TLS_OBJECT);
    } else if (unix.matches()) {
      options.putAll(
          nbdOptions(Map.of("type", "unix", "path", unix.group(2)), unix.group(1), trimZeroes));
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

  /// As [#blockdev], for a connection beside the one that holds the claim. With the claim, its
  /// first write would fence that one.
  Map<String, Object> companionBlockdev(String node) throws StorageException {
    var options =
        new VolumeSource(address, readOnly, generation, null, remote).blockdev(node, false);
    if (claim != null) {
      options.computeIfPresent("export", (_, name) -> NbdExportPrefix.SHARED + name);
    }
    return options;
  }

  /// The environment that QEMU needs: it has no options for a Ceph keyring or for partial discards.
  List<String> environment(boolean trimZeroes) {
    var variables = new ArrayList<String>();
    var rbd = RbdAddress.parse(address);
    rbd.map(it -> it.options().get("keyring"))
        .ifPresent(file -> variables.add("CEPH_KEYRING=" + file));
    if (rbd.isPresent() && trimZeroes) {
      var inherited = System.getenv().getOrDefault("CEPH_ARGS", "");
      variables.add("CEPH_ARGS=" + inherited + " --rbd_skip_partial_discard=false");
    }
    return variables;
  }

  private Map<String, Object> nbdOptions(Map<String, ?> server, String export, boolean trimZeroes) {
    var claimPrefix = remote == null ? NbdExportPrefix.EXCLUSIVE : NbdExportPrefix.ATTACHED;
    return Map.of(
        "driver",
        "nbd",
        "server",
        server,
        "export",
        (claim == null ? "" : claimPrefix + claim + "/")
            + (trimZeroes && !readOnly ? NbdExportPrefix.TRIM_ZEROES : "")
            + (generation == null ? "" : NbdExportPrefix.GENERATION + generation + "/")
            + URLDecoder.decode(export, UTF_8),
        "reconnect-delay",
        VolumeProxy.RECONNECT_SECONDS);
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
