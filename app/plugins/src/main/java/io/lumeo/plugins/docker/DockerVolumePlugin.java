package io.lumeo.plugins.docker;

import static io.lumeo.service.volume.ProvisioningService.usableBytes;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.cli.ByteSize;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.FileSystemType;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.HttpServer;
import io.lumeo.http.HttpServerRequest;
import io.lumeo.service.mount.AttachmentService;
import io.lumeo.service.mount.StorageWaiter;
import io.lumeo.service.volume.ProvisioningService;
import io.lumeo.service.volume.ProvisioningService.ProvisioningSpec;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyValues;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Docker's volume plug-in protocol, which Podman also speaks: JSON in POST requests. The plug-in
/// manages the volumes with the tag `docker`. Thread-safe.
public final class DockerVolumePlugin implements HttpServer.Handler {
  private static final Logger LOG = System.getLogger(DockerVolumePlugin.class.getName());
  private static final String MEDIA_TYPE = "application/vnd.docker.plugins.v1.2+json";
  private static final String TAG = "docker";
  private static final String FILE_SYSTEM_TAG = "lumeo.docker.fs=";
  private static final long DEFAULT_BYTES = 10L << 30;
  private static final int MAX_STATE_BYTES = 1 << 20;

  /// At boot, Docker tries only once to start a container. It waits two minutes for a mount, and
  /// one for other calls.
  private static final Duration MOUNT_TIMEOUT = Duration.ofSeconds(100);

  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(40);

  private final AttachmentService attachments;
  private final ProvisioningService storage;
  private final Path root;

  /// Docker serializes most calls for one volume, but several engines may share the plug-in.
  private final Object[] locks = Stream.generate(Object::new).limit(64).toArray();

  /// The users of a mounted volume. An ID appears once per mount: `docker cp` mounts with the ID of
  /// the running container.
  record MountUsers(String uuid, List<String> ids) {}

  /// Creates a plug-in.
  ///
  /// @param root holds the mount points and their users; created if it is missing
  /// @throws IOException if it cannot be created, or belongs to another user
  public DockerVolumePlugin(AttachmentService attachments, Path root) throws IOException {
    this.attachments = attachments;
    this.storage = new ProvisioningService(attachments.context());
    this.root = root;
    try (var directory = TrustedDirectory.openOrCreate(root)) {
      directory.requireOwnedByCaller();
    }
    Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwx------"));
  }

  @Override
  public ApiResponse handle(HttpServerRequest request) {
    try {
      var body = request.body().raw();
      var arguments = body.length == 0 ? null : Json.read(body);
      var name = Json.at(arguments, "Name") instanceof String text ? text : "";
      synchronized (locks[Math.floorMod(name.hashCode(), locks.length)]) {
        return ApiResponse.of(
            200, MEDIA_TYPE, Json.write(dispatch(request.rawPath(), name, arguments)));
      }
    } catch (IOException e) {
      // Docker asks for a volume before it creates it.
      var level = e instanceof StorageException.NotFound ? Level.DEBUG : Level.WARNING;
      LOG.log(level, "{0} failed: {1}", request.rawPath(), e.getMessage());
      return ApiResponse.of(
          500, MEDIA_TYPE, Json.write(Map.of("Err", String.valueOf(e.getMessage()))));
    }
  }

  private Map<String, ?> dispatch(String call, String name, @Nullable Object arguments)
      throws IOException {
    var id = Json.at(arguments, "ID") instanceof String text ? text : "";
    return switch (call) {
      case "/Plugin.Activate" -> Map.of("Implements", List.of("VolumeDriver"));
      case "/VolumeDriver.Capabilities" -> Map.of("Capabilities", Map.of("Scope", "local"));
      case "/VolumeDriver.List" ->
          Map.of("Volumes", volumes().map(it -> Map.of("Name", it.name())).toList());
      case "/VolumeDriver.Get" ->
          Map.of(
              "Volume",
              describe(
                  StorageWaiter.await(
                      LOOKUP_TIMEOUT, attachments.context()::warn, () -> volume(name))));
      case "/VolumeDriver.Path" -> Map.of("Mountpoint", activeMountPoint(volume(name)));
      case "/VolumeDriver.Create" -> create(name, options(arguments));
      case "/VolumeDriver.Remove" -> remove(name);
      case "/VolumeDriver.Mount" ->
          StorageWaiter.await(
              MOUNT_TIMEOUT, attachments.context()::warn, () -> mount(volume(name), id));
      case "/VolumeDriver.Unmount" -> unmount(name, id);
      default ->
          throw new StorageException.Unsupported(call + " is not a call of a volume plug-in");
    };
  }

  private Map<String, ?> create(String name, SortedMap<String, String> options) throws IOException {
    var size = options.remove("size");
    var from = options.remove("from");
    var type = options.remove("fs");
    var keyFile = options.remove("key-file");
    if (keyFile != null && (from != null || !keyFile.startsWith("/"))) {
      throw new StorageException.InvalidArgument(
          "invalid option 'key-file'; give an absolute path, or omit it for a clone, which has the key of its source");
    }
    var pool = Objects.requireNonNullElse(options.remove("pool"), "");
    var tags = new ArrayList<>(List.of(TAG));
    var list = options.remove("tags");
    if (list != null) {
      tags.addAll(List.of(list.split(",", -1)));
    }
    if (type != null) {
      tags.add(FILE_SYSTEM_TAG + FileSystemType.named(type));
    }
    var properties = PropertyValues.parse(Property.Scope.VOLUME, options);
    var source = from == null ? null : storage.resolve(from);
    long sizeBytes =
        size != null ? parseSize(size) : source == null ? DEFAULT_BYTES : usableBytes(source);
    if (source != null && sizeBytes < usableBytes(source)) {
      throw new StorageException.InvalidArgument(
          "%s has %s; omit 'size', or request at least that"
              .formatted(from, HumanFormat.bytes(usableBytes(source))));
    }
    if (source == null) {
      sizeBytes = Math.max(sizeBytes, FileSystemType.namedOrDefault(type).minimumBytes());
    }
    var existing = find(name);
    if (existing.isEmpty()) {
      storage.create(
          new ProvisioningSpec(
              pool, name, sizeBytes, source, tags, properties, keyFile != null, keyFile));
    } else if (keyFile != null && !VolumeTags.isEncrypted(existing.get().tags())) {
      throw new StorageException.AlreadyExists(
          "volume '%s' exists and is not encrypted; choose another name".formatted(name));
    } else if (size != null) {
      storage.grow(existing.get(), sizeBytes); // finishes an interrupted clone
    }
    return Map.of();
  }

  /// Ignores the recorded users, which a crashed engine leaves behind. The kernel knows better:
  /// detaching fails while a container has the volume mounted.
  private Map<String, ?> remove(String name) throws IOException {
    var volume = find(name);
    if (volume.isPresent()) {
      release(name, volume.get().uuid());
      storage.delete(volume.get());
    }
    return Map.of();
  }

  private Map<String, ?> mount(Volume volume, String id) throws IOException {
    var mountPoint = mountPoint(volume.name());
    var ids = new ArrayList<String>();
    if (!activeMountPoint(volume).isEmpty()) {
      users(volume.name()).ifPresent(users -> ids.addAll(users.ids()));
    }
    ids.add(id);
    var type =
        Stream.of(FileSystemType.values())
            .filter(it -> volume.tags().contains(FILE_SYSTEM_TAG + it))
            .findFirst();
    attachments.mount(volume, mountPoint, type.orElse(null), List.of("nosuid", "nodev"));
    save(volume.name(), new MountUsers(volume.uuid(), ids));
    return Map.of("Mountpoint", mountPoint.toString());
  }

  private Map<String, ?> unmount(String name, String id) throws IOException {
    var users = users(name).orElse(null);
    if (users != null) {
      var ids = new ArrayList<>(users.ids());
      ids.remove(id);
      save(name, new MountUsers(users.uuid(), ids));
      if (ids.isEmpty()) {
        release(name, users.uuid());
      }
    }
    return Map.of();
  }

  private void release(String name, String uuid) throws IOException {
    attachments.unmount(mountPoint(name));
    Files.deleteIfExists(mountPoint(name));
    attachments.detach(uuid);
    Files.deleteIfExists(root.resolve(usersFile(name)));
  }

  private Map<String, ?> describe(Volume volume) throws IOException {
    var status =
        new TreeMap<String, Object>(
            Map.of("uuid", volume.uuid(), "sizeBytes", usableBytes(volume)));
    if (volume.data() != null) {
      status.put("usedBytes", volume.data().usedBytes());
    }
    return Map.of("Name", volume.name(), "Mountpoint", activeMountPoint(volume), "Status", status);
  }

  /// Empty if the volume is not mounted.
  private String activeMountPoint(Volume volume) throws IOException {
    var mountPoint = mountPoint(volume.name());
    return attachments.status(volume.uuid(), mountPoint).isPresent() ? mountPoint.toString() : "";
  }

  private Path mountPoint(String name) {
    return root.resolve(name + ".mount");
  }

  private static String usersFile(String name) {
    return name + ".json";
  }

  private Optional<MountUsers> users(String name) throws IOException {
    if (name.contains("/")) {
      return Optional.empty();
    }
    try (var directory = TrustedDirectory.open(root)) {
      var tree = Json.read(directory.read(usersFile(name), MAX_STATE_BYTES));
      return Optional.of(JsonRecordMapper.fromTree(tree, MountUsers.class));
    } catch (NoSuchFileException _) {
      return Optional.empty();
    }
  }

  private void save(String name, MountUsers users) throws IOException {
    try (var directory = TrustedDirectory.open(root)) {
      directory.write(usersFile(name), Json.write(users), TrustedDirectory.PRIVATE);
    }
  }

  private Stream<Volume> volumes() throws IOException {
    return storage.list().stream()
        .filter(volume -> !volume.isSnapshot() && volume.tags().contains(TAG));
  }

  private Optional<Volume> find(String name) throws IOException {
    return volumes().filter(volume -> volume.name().equals(name)).findFirst();
  }

  /// Podman recognizes a missing volume by the words "no such volume".
  private Volume volume(String name) throws IOException {
    return find(name)
        .orElseThrow(() ->
            new StorageException.NotFound(
                "no such volume: '%s' does not exist, or lacks the tag '%s'"
                    .formatted(HumanFormat.sanitize(name), TAG)));
  }

  private static SortedMap<String, String> options(@Nullable Object arguments) {
    var options = new TreeMap<String, String>();
    if (Json.at(arguments, "Opts") instanceof Map<?, ?> given) {
      given.forEach((key, value) -> options.put(String.valueOf(key), String.valueOf(value)));
    }
    return options;
  }

  private static long parseSize(String text) throws StorageException {
    try {
      return ByteSize.parse(text).bytes();
    } catch (IllegalArgumentException e) {
      throw new StorageException.InvalidArgument("invalid option 'size': " + e.getMessage());
    }
  }
}
