package io.lumeo.service.mount;

import io.lumeo.block.StorageException;
import io.lumeo.common.UnixSockets;
import io.lumeo.host.Attachment;
import io.lumeo.host.AttachmentStatus;
import io.lumeo.host.Decryption;
import io.lumeo.host.DeviceAttacher;
import io.lumeo.host.GatewayDirectory;
import io.lumeo.host.LocalAttachmentController;
import io.lumeo.host.RemoteVolume;
import io.lumeo.host.VolumeMounter;
import io.lumeo.host.VolumeSource;
import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.client.PoolServerClient;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.service.environment.PoolDirectoryLocator;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.IncompleteCopyValidator;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Resolves the address of a command to a new or existing [Attachment].
record AttachmentResolver(LocalServiceContext context) {
  /// A starting server listens for NBD before its API is ready.
  private static final Duration API_START_TIME = Duration.ofSeconds(15);

  /// A volume that can be attached.
  ///
  /// @param address finds the volume from any working directory
  /// @param volume null if there are no credentials to read it
  /// @param directory of its pool or gateway, as the caller named it
  /// @param written whether it contains any data or has an external origin
  record Target(
      Attachment attachment,
      StorageAddress address,
      @Nullable Volume volume,
      Optional<Path> directory,
      boolean written) {
    boolean isEncrypted() {
      return volume != null && VolumeTags.isEncrypted(volume.tags());
    }

    /// Returns a target that decrypts, if the volume is marked as encrypted or the caller has a
    /// key.
    Target withKey(@Nullable Path keyFile) throws StorageException {
      if (keyFile == null && !isEncrypted()) {
        return this;
      }
      return new Target(
          attachment.decryptedVolume(Decryption.with(keyFile)),
          address,
          volume,
          directory,
          written);
    }
  }

  /// Finds a volume and its server, and activates it if necessary.
  Target resolve(StorageAddress address, Attachment.Purpose purpose, boolean readOnly)
      throws IOException {
    var directory = directory(address);
    var gateway = directory.flatMap(GatewayDirectory::at);
    if (gateway.isPresent() && !gateway.get().hasCredentials()) {
      return withoutCredentials(gateway.get(), address.path(), purpose, readOnly);
    }
    var system = directory.map(AttachmentResolver::absoluteSystem).orElse(address.system());
    var found = find(directory.map(StorageAddress::systemOf).orElse(system), address);
    var volume = IncompleteCopyValidator.check(found.volume());
    var state =
        gateway.isPresent()
            ? gateway.get().inspect(volume.uuid())
            : state(withUsage(system, volume));
    boolean isReadOnly = readOnly || state.readOnly();
    if (found.isPoolFull() && !isReadOnly) {
      context.warn(
          "the pool of '%s' is full, so this may wait until you extend it or free space"
              .formatted(volume.name()));
    }
    VolumeSource source;
    if (gateway.isPresent()) {
      source = VolumeSource.nbd(gateway.get().socket().toString(), volume.uuid(), isReadOnly);
    } else if (directory.isPresent()) {
      source = VolumeSource.nbd(serverSocket(directory.get()), volume.uuid(), isReadOnly);
    } else {
      // A dry run cannot activate the volume.
      source =
          context.dryRun()
              ? new VolumeSource("", isReadOnly)
              : new AttachmentService(context, null).source(system, volume, isReadOnly);
    }
    var id =
        directory.isPresent() && gateway.isEmpty()
            ? DeviceAttacher.SYSTEM.idOf(volume.uuid(), directory.get())
            : volume.uuid();
    var attachment =
        Attachment.of(id, volume.storedName(), found.snapshot(), directory, purpose, source);
    var path =
        directory.isPresent()
            ? Objects.requireNonNullElse(found.snapshot(), volume.name())
            : address.path();
    return new Target(
        attachment, new StorageAddress(system, path), volume, directory, state.written());
  }

  /// Asks the server of another machine for a volume.
  static Target resolveRemote(RemoteVolume named, Attachment.Purpose purpose, boolean readOnly)
      throws IOException {
    var volume = named.resolve();
    var state = volume.inspect();
    var source = VolumeSource.of(volume, readOnly || state.readOnly());
    return new Target(
        Attachment.of(volume.localId(), named.address(), null, Optional.empty(), purpose, source),
        new StorageAddress("", named.address()),
        null,
        Optional.empty(),
        state.written());
  }

  /// Fails unless a pool's server is running. At boot the pool's disk may still be missing, and
  /// [#resolve] would lock the pool while its server tries to open it.
  void requirePoolServer(StorageAddress address) throws IOException {
    var directory = directory(address);
    if (directory.isPresent() && GatewayDirectory.at(directory.get()).isEmpty()) {
      serverSocket(directory.get());
    }
  }

  /// The gateway resolves `VOLUME` and `VOLUME@SNAPSHOT` as export names.
  private static Target withoutCredentials(
      GatewayDirectory gateway, String name, Attachment.Purpose purpose, boolean readOnly)
      throws IOException {
    if (name.contains("/")) {
      throw new StorageException.InvalidArgument(
          ("cannot resolve '%s' because you have no administrator credentials in %s; use"
                  + " VOLUME or VOLUME@SNAPSHOT without a pool")
              .formatted(name, gateway.directory()));
    }
    return identify(gateway, name, purpose, readOnly);
  }

  /// Resolves a volume over NBD alone, if its pool serves that but the API is unusable. Its tags
  /// are then unknown, so the caller must not format it.
  ///
  /// @param timeout limits the wait for the API of a server that is starting
  Optional<Target> resolveWithoutApi(StorageAddress address, boolean readOnly, Duration timeout)
      throws IOException {
    var pool = directory(address).filter(it -> GatewayDirectory.at(it).isEmpty()).orElse(null);
    if (pool == null
        || address.path().contains("/")
        || !UnixSockets.isListening(pool.resolve(RunningServerInfo.SOCKET))) {
      return Optional.empty();
    }
    try {
      var _ =
          StorageWaiter.await(
              timeout.compareTo(API_START_TIME) < 0 ? timeout : API_START_TIME,
              context::warn,
              () ->
                  PoolServerClient.find(pool)
                      .orElseThrow(() ->
                          new StorageException.Unavailable(
                              "server.json is missing or names no running API"))
                      .status());
      return Optional.empty();
    } catch (IOException e) {
      context.warn(
          "using only the NBD socket of %s, because its API is unusable: %s"
              .formatted(pool, e.getMessage()));
      return Optional.of(
          identify(new GatewayDirectory(pool), address.path(), Attachment.Purpose.MOUNT, readOnly));
    }
  }

  /// Asks the NBD server in a gateway's or pool's directory, after checking who runs it.
  private static Target identify(
      GatewayDirectory served, String name, Attachment.Purpose purpose, boolean readOnly)
      throws IOException {
    var state = served.inspect(name);
    var socket = served.socket().toString();
    var uuid =
        NbdClient.control(
                UnixDomainSocketAddress.of(socket),
                new NbdControlRequest(NbdControlRequest.Operation.IDENTIFY, name, null),
                null,
                null)
            .uuid();
    var source = VolumeSource.nbd(socket, uuid, readOnly || state.readOnly());
    var directory = served.directory();
    var id =
        GatewayDirectory.at(directory).isPresent()
            ? uuid
            : DeviceAttacher.SYSTEM.idOf(uuid, directory);
    return new Target(
        Attachment.of(id, name, null, Optional.of(directory), purpose, source),
        new StorageAddress(absoluteSystem(directory), name),
        null,
        Optional.of(directory),
        state.written());
  }

  /// Ceph reports the usage of an image only in a full inventory.
  private Volume withUsage(String system, Volume volume) throws IOException {
    return volume.data() != null || volume.kind() != Volume.Kind.THIN
        ? volume
        : context.read(
            system,
            InventoryScope.POOLS,
            (storage, _) ->
                storage
                    .inventory(InventoryScope.of(volume.uuid()).probingContent())
                    .volume(volume.uuid())
                    .orElse(volume));
  }

  private static String absoluteSystem(Path directory) {
    return directory.toAbsolutePath().normalize().toString();
  }

  /// The result of a search among the attachments.
  ///
  /// @param name what was searched, for messages
  /// @param uuid of the volume, if its system had to be asked
  /// @param pool the directory of that system, if it is a pool
  record Match(
      String name, Optional<String> uuid, Optional<Path> pool, Optional<AttachmentStatus> status) {
    Match(String name, Optional<AttachmentStatus> status) {
      this(name, Optional.empty(), Optional.empty(), status);
    }

    /// The ID that an attachment of the volume would have.
    String attachmentId() throws IOException {
      return pool.isPresent()
          ? DeviceAttacher.SYSTEM.idOf(uuid.orElseThrow(), pool.get())
          : uuid.orElseThrow();
    }
  }

  /// Finds an attachment by its mount point, its device, or the address of its volume. The storage
  /// system is asked last, because unmounting must work after its server has died.
  Match findAttached(String text) throws IOException {
    var all = LocalAttachmentController.SYSTEM.list(_ -> true);
    if (RemoteVolume.isAddress(text)) {
      var name = RemoteVolume.parse(text, Path.of(""), false).address();
      return new Match(name, byName(all, name));
    }
    var path = VolumeMounter.canonical(Path.of(text)).toString();
    var byPath =
        new Match(
            text,
            all.stream()
                .filter(it -> it.device().equals(path) || it.mountPoints().contains(path))
                .findFirst());
    if (text.matches("\\.{0,2}/[^:]*|.*/") || (text.contains("/") && byPath.status().isPresent())) {
      return byPath;
    }
    StorageAddress address;
    try {
      address = StorageAddress.parse(text);
    } catch (IllegalArgumentException e) {
      throw new StorageException.InvalidArgument(String.valueOf(e.getMessage()));
    }
    var directory = directory(address);
    var candidates =
        all.stream().filter(it -> directory.filter(it.attachment()::isFrom).isPresent()).toList();
    var named = byName(candidates, address.path()).or(byPath::status);
    var gateway = directory.filter(_ -> named.isEmpty()).flatMap(GatewayDirectory::at);
    if (named.isPresent() || (gateway.isPresent() && !gateway.get().hasCredentials())) {
      return new Match(address.path(), named);
    }
    var found = find(directory.map(StorageAddress::systemOf).orElse(address.system()), address);
    var uuid = found.volume().uuid();
    // A copy of a pool has the same UUIDs.
    var scope = directory.isPresent() && gateway.isEmpty() ? candidates : all;
    return new Match(
        Attachment.displayName(found.volume().storedName(), found.snapshot()),
        Optional.of(uuid),
        directory.filter(_ -> gateway.isEmpty()),
        scope.stream().filter(it -> it.attachment().volumeUuid().equals(uuid)).findFirst());
  }

  /// Prefers a volume to a snapshot of the same name.
  static Optional<AttachmentStatus> byName(List<AttachmentStatus> attached, String name)
      throws StorageException {
    var snapshots = new TreeMap<String, AttachmentStatus>();
    for (var status : attached) {
      var snapshot = status.attachment().snapshot();
      if (name.equals(Objects.requireNonNullElse(snapshot, status.attachment().name()))) {
        return Optional.of(status);
      }
      if (snapshot != null && snapshot.endsWith("@" + name)) {
        snapshots.put(snapshot, status);
      }
    }
    if (snapshots.size() > 1) {
      throw new StorageException.InvalidArgument(
          "%s is ambiguous; specify one of: %s"
              .formatted(name, String.join(", ", snapshots.keySet())));
    }
    return snapshots.values().stream().findFirst();
  }

  /// The directory of the address's pool, cluster or gateway.
  private Optional<Path> directory(StorageAddress address) throws IOException {
    if (context.selector().paths().isSpecified()) {
      throw new StorageException.Unsupported(
          "mounting requires a pool, cluster or gateway directory; specify it with --dir or"
              + " as the SYSTEM of the address");
    }
    var system = address.system();
    var named =
        system.isEmpty() ? context.selector().directory() : StorageAddress.directoryOf(system);
    if (named.isPresent()) {
      return named;
    }
    return system.isEmpty()
        ? Optional.of(PoolDirectoryLocator.defaultDirectory(context.environment().variables()))
        : context.locator().locate(system).directory();
  }

  private static GatewayDirectory.ExportState state(Volume volume) {
    var data = volume.data();
    return new GatewayDirectory.ExportState(
        volume.isSnapshot() || volume.readOnly(),
        data == null || data.usedBytes() > 0 || volume.attributes().externalOrigin() != null);
  }

  private static String serverSocket(Path directory) throws IOException {
    var server =
        RunningServerInfo.find(directory)
            .orElseThrow(() ->
                new StorageException.Unavailable(
                    "no server is running for %s".formatted(directory),
                    RemedyAction.SERVE_POOL
                        .of(directory)
                        .withInstruction("start one with '{command}'")));
    if (server.nbdSocket() == null) {
      throw new StorageException.Unsupported(
          "the server of %s has no Unix socket; start it with --nbd unix".formatted(directory));
    }
    return server.nbdSocket();
  }

  /// A volume and, if it is a snapshot, its `VOLUME@SNAPSHOT`.
  private record NamedVolume(Volume volume, @Nullable String snapshot, boolean isPoolFull) {}

  private NamedVolume find(String system, StorageAddress address) throws IOException {
    return context.read(
        system,
        InventoryScope.of(address.path()),
        (_, names) -> {
          var volume = names.volumeOrSnapshot(address.path());
          return new NamedVolume(
              volume,
              names.ownerName(volume).map(owner -> owner + "@" + volume.name()).orElse(null),
              names
                  .inventory()
                  .pool(volume.pool())
                  .filter(pool -> pool.health().state() == HealthStatus.State.OUT_OF_SPACE)
                  .isPresent());
        });
  }
}
