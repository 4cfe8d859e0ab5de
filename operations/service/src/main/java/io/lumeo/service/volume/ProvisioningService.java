package io.lumeo.service.volume;

import io.lumeo.block.StorageException;
import io.lumeo.filesystem.LuksHeader;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.SizeChange;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.pool.PoolService;
import io.lumeo.service.snapshot.SnapshotService;
import io.lumeo.service.snapshot.SnapshotSpec;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.property.PropertyValues;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Provisions volumes and snapshots on the default system for plug-ins. Their callers repeat
/// requests after a timeout or crash, so changes are idempotent and return the resulting object.
public record ProvisioningService(ServiceContext context) {
  /// The tag of a volume that was created empty and has never been given to a user. No other volume
  /// is formatted automatically.
  public static final String BLANK = "lumeo.blank";

  /// A request for a thin volume.
  ///
  /// @param pool empty for the only thin pool; ignored for a clone, which is in its source's pool
  /// @param sizeBytes the minimum [usable size][#usableBytes]
  /// @param source the volume or snapshot to clone, or null
  /// @param keyFile of a new encrypted volume; null if it gets its key when it is first attached
  public record ProvisioningSpec(
      String pool,
      String name,
      long sizeBytes,
      @Nullable Volume source,
      Collection<String> tags,
      PropertyValues properties,
      boolean encrypted,
      @Nullable String keyFile) {}

  /// The volumes and snapshots outside the trash.
  public List<Volume> list() throws IOException {
    return names().inventory().volumes().stream()
        .filter(volume -> !VolumeNameResolver.isTrashed(volume))
        .toList();
  }

  /// Looks up a volume or snapshot by its UUID.
  public Optional<Volume> find(String uuid) throws IOException {
    return list().stream().filter(volume -> volume.uuid().equals(uuid)).findFirst();
  }

  /// Looks up a volume or snapshot by any of its names, such as `db@monday`.
  public Volume resolve(String name) throws IOException {
    return names().volumeOrSnapshot(name);
  }

  /// Looks up a thin pool by its name or UUID, or the only one if `name` is empty.
  ///
  /// @throws StorageException if there is no such pool, or there are several
  public Pool pool(String name) throws IOException {
    var names = names();
    return name.isEmpty()
        ? PoolService.find(names, name, Pool::isThin)
        : names.pool(name, "thin pool", Pool::isThin);
  }

  /// Creates a volume or clone. If a clone cannot be grown to the requested size, it is deleted.
  ///
  /// @throws StorageException if the name is taken, or the change is rejected or fails
  public Volume create(ProvisioningSpec wanted) throws IOException {
    var volumes = new VolumeService(context);
    var source = wanted.source();
    var target =
        source == null ? pool(wanted.pool()) : names().pool(source.pool(), "pool", _ -> true);
    var pool = target.uuid();
    var tags = new ArrayList<>(wanted.tags());
    if (wanted.encrypted()) {
      requireEncryptable(target, source);
    }
    if (source == null) {
      tags.add(BLANK);
      long sizeBytes = wanted.sizeBytes() + (wanted.encrypted() ? LuksHeader.DEFAULT_BYTES : 0);
      var spec =
          new VolumeSpec(
              address(pool),
              wanted.name(),
              sizeBytes,
              tags,
              wanted.keyFile(),
              null,
              wanted.properties());
      // On any system, a plug-in sets the key before it gives the volume to its user.
      var _ =
          wanted.encrypted()
              ? new EncryptedVolumeCreator(context, target, spec).create()
              : volumes.create(spec);
    } else {
      tags.addAll(blankTagOf(source));
      volumes.createClone(
          new CloneSpec(address(source.uuid()), wanted.name(), true, tags, wanted.properties()));
    }
    var created =
        list().stream()
            .filter(
                it -> !it.isSnapshot() && it.pool().equals(pool) && it.name().equals(wanted.name()))
            .findFirst()
            .orElseThrow(() ->
                new StorageException.NotFound(
                    "volume '%s' was deleted while it was being created".formatted(wanted.name())));
    try {
      return grow(created, wanted.sizeBytes());
    } catch (StorageException e) {
      delete(created);
      throw e;
    }
  }

  private static void requireEncryptable(Pool pool, @Nullable Volume source)
      throws StorageException {
    if (pool.supports(StorageCapability.HOST_ENCRYPTION)) {
      throw new StorageException.InvalidArgument(
          "plug-ins cannot encrypt the volumes of %s; encrypt its disks, or use a Lumeo pool or cluster"
              .formatted(pool.name()));
    }
    if (source != null && !VolumeTags.isEncrypted(source.tags())) {
      throw new StorageException.InvalidArgument(
          "'%s' is not encrypted, so its clone cannot be; copy its files to a new volume"
              .formatted(source.name()));
    }
  }

  /// The copy of a volume that was never used has no file system either.
  private static List<String> blankTagOf(Volume source) {
    return source.tags().contains(BLANK) ? List.of(BLANK) : List.of();
  }

  /// The size of a volume's device, which excludes a LUKS header.
  public static long usableBytes(Volume volume) {
    return volume.sizeBytes() - VolumeTags.luksHeaderBytesIn(volume.tags()).orElse(0);
  }

  /// Grows a volume, but not its file system, to at least this [usable size][#usableBytes].
  public Volume grow(Volume volume, long sizeBytes) throws IOException {
    long missingBytes = sizeBytes - usableBytes(volume);
    if (missingBytes <= 0) {
      return volume;
    }
    var resize =
        new ResizeSpec(
            new SizeChange(0, volume.sizeBytes() + missingBytes),
            ResizeSpec.Direction.GROW,
            false,
            false);
    new VolumeService(context).resize(lookup(volume), resize);
    return resolve(volume.uuid());
  }

  /// Snapshots volumes at one instant.
  ///
  /// @param name is adjusted to the pool's naming rules
  /// @param tags the tags for the snapshot of each volume
  /// @throws StorageException if the name is taken, or the change is rejected or fails
  public void snapshot(List<Volume> volumes, String name, Function<Volume, List<String>> tags)
      throws IOException {
    var valid = names().inventory().snapshotNames(volumes.getFirst().pool()).sanitize(name);
    var specs =
        volumes.stream()
            .map(volume ->
                new SnapshotSpec(
                    volume.uuid(),
                    valid,
                    null,
                    false,
                    true,
                    Stream.concat(tags.apply(volume).stream(), blankTagOf(volume).stream())
                        .toList()))
            .toList();
    new SnapshotService(context).create("", specs);
  }

  /// Adds and removes tags in one change, unless they are already as requested.
  public void retag(Volume volume, List<String> add, List<String> remove) throws IOException {
    var missing = add.stream().filter(tag -> !volume.tags().contains(tag)).toList();
    var present =
        remove.stream().filter(tag -> volume.tags().contains(tag) && !add.contains(tag)).toList();
    if (!missing.isEmpty() || !present.isEmpty()) {
      new VolumeService(context)
          .set(lookup(volume), PropertyValues.NONE, new TagEdit(null, missing, present));
    }
  }

  /// Deletes a volume or snapshot permanently. Its snapshots and clones remain.
  ///
  /// @throws StorageException if it is held or in use, or the change fails
  public void delete(Volume volume) throws IOException {
    new TrashService(context).delete(List.of(lookup(volume)));
  }

  /// A stale inventory could lack a volume, which a caller would take for deleted.
  private VolumeNameResolver names() throws IOException {
    var names = context.read("", InventoryScope.ALL, (_, resolver) -> resolver);
    if (names.inventory().isStale()) {
      throw new StorageException.Unavailable(names.systemName() + ": " + Inventory.STALE_WARNING);
    }
    return names;
  }

  private static VolumeLookup lookup(Volume volume) {
    return VolumeLookup.any(address(volume.uuid()));
  }

  private static StorageAddress address(String uuid) {
    return new StorageAddress("", uuid);
  }
}
