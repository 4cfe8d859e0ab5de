package io.lumeo.testing;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.problem.Message;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.DriverCapabilities;
import io.lumeo.storage.plan.PlanBuilder;
import io.lumeo.storage.plan.TrashPlanner;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValidator;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Plans and validates changes to a [InMemoryStorageState].
final class InMemoryPlanner {

  private final InMemoryStorageState store;
  private final Instant now;
  private final InMemoryPlanBuilder builder;

  InMemoryPlanner(InMemoryStorageState store, Instant now) {
    this.store = store;
    this.now = now;
    this.builder = new InMemoryPlanBuilder(store, now);
  }

  /// A plan step with its title and action.
  record Effect(String title, Runnable action) {}

  /// The steps of a change, in one group.
  record Draft(InMemoryStorageState.Group group, List<Effect> effects) {
    static Draft of(InMemoryStorageState.Group group, String title, Runnable action) {
      return new Draft(group, List.of(new Effect(title, action)));
    }

    static Draft nothing(InMemoryStorageState.Group group) {
      return new Draft(group, List.of());
    }
  }

  Draft draft(Change change) throws StorageException {
    capabilities().check(change);
    builder.checkContent(change);
    var trash = new TrashPlanner<>(builder);
    return switch (change) {
      case Change.CreateSnapshot c -> snapshot(c);
      case Change.CreateClone c -> copy(c);
      case Change.CreateVolume c -> create(c);
      case Change.BeginCopy c -> beginCopy(c);
      case Change.SealCopy c -> sealCopy(c.volume(), false);
      case Change.CompleteCopy c -> sealCopy(c.volume(), true);
      case Change.ExtendVolume c -> extendVolume(c);
      case Change.GrowFileSystem c -> growFileSystem(c);
      case Change.ExtendSnapshotStore c -> extendStore(c);
      case Change.ExtendPoolData c -> extendData(c);
      case Change.ExtendPoolMetadata c -> extendMetadata(c);
      case Change.AddDevices c -> addDevices(c);
      case Change.RollBack c -> rollBack(c);
      case Change.Trim c -> trim(c);
      case Change.Activate c -> activate(c);
      case Change.Rename c -> builder.rename(c).draft();
      case Change.SetTags c -> builder.setTags(c).draft();
      case Change.SetGrants c -> builder.setGrants(c).draft();
      case Change.Trash c -> trash.trash(c).draft();
      case Change.RestoreFromTrash c -> trash.restore(c).draft();
      case Change.Purge c -> trash.purge(c).draft();
      case Change.Delete c -> trash.delete(c).draft();
      case Change.SetProperties c ->
          c.isOfPool() ? setSelfExtension(c) : builder.setProperties(c).draft();
      default -> throw capabilities().unsupported(change);
    };
  }

  private DriverCapabilities capabilities() {
    return DriverCapabilities.of(
        Message.verbatim(store.system), EnumSet.complementOf(EnumSet.copyOf(store.lacking)));
  }

  // --- lookups

  private InMemoryStorageState.Content volume(String uuid) throws NotFound {
    return builder.content(uuid);
  }

  private InMemoryStorageState.ThinPool pool(String uuid) throws NotFound {
    var pool = store.pools.get(uuid);
    if (pool == null) {
      throw new NotFound("there is no pool %s".formatted(uuid));
    }
    return pool;
  }

  private void checkFreeSpace(InMemoryStorageState.Group group, long bytes) throws OutOfSpace {
    var free = store.freeBytes(group);
    if (bytes > free) {
      throw new OutOfSpace(
          "%s %s has %d bytes free and %d are needed"
              .formatted(
                  group.standalone == null ? "group" : "the space around", group.name, free, bytes),
          bytes - free);
    }
  }

  private static long extents(long bytes) {
    var unit = InMemoryStorageState.EXTENT_BYTES;
    return (bytes + unit - 1) / unit * unit;
  }

  // --- volumes and snapshots

  private Draft create(Change.CreateVolume change) throws StorageException {
    if (change.keyFile() != null || change.externalOrigin() != null) {
      throw capabilities().unsupported(change);
    }
    var pool = pool(change.pool());
    var naming = builder.in(pool.group).newVolume(change.name(), change.tags());
    return Draft.of(
        pool.group,
        "create " + change.name(),
        () -> {
          var made =
              new InMemoryStorageState.Content(
                  store.nextUuid("vol"),
                  change.name(),
                  Volume.Kind.THIN,
                  pool.group,
                  pool,
                  null,
                  now);
          made.sizeBytes = extents(change.sizeBytes());
          made.mounted = false;
          made.tags = naming.tags();
          store.volumes.put(made.uuid, made);
        });
  }

  private Draft snapshot(Change.CreateSnapshot change) throws StorageException {
    var origin = volume(change.volume());
    var naming = builder.newSnapshot(origin.uuid, change.name(), change.tags());
    var size = change.store();
    if (size == null) {
      var pool = thinPoolOf(origin);
      return Draft.of(
          origin.group,
          "take the thin snapshot " + change.name(),
          () -> {
            pool.metadataUsed = Math.min(pool.metadataBytes, pool.metadataUsed + 4096);
            add(origin, naming, Volume.Kind.THIN_SNAPSHOT, pool).readOnly = change.readOnly();
          });
    }
    if (origin.pool != null) {
      throw new Refused("%s is thin, and takes no classic snapshot".formatted(origin.name));
    }
    var bytes =
        extents(
            switch (size) {
              case Change.StoreSize.Bytes(var fixed) -> fixed;
              case Change.StoreSize.OfOrigin(var percent) -> origin.sizeBytes / 100 * percent;
            });
    checkFreeSpace(origin.group, bytes);
    return Draft.of(
        origin.group,
        "take the classic snapshot " + change.name(),
        () -> {
          var snapshot = add(origin, naming, Volume.Kind.CLASSIC_SNAPSHOT, null);
          snapshot.storeBytes = bytes;
          snapshot.readOnly = change.readOnly();
        });
  }

  private static InMemoryStorageState.ThinPool thinPoolOf(InMemoryStorageState.Content origin)
      throws Refused {
    var pool = origin.pool;
    if (pool == null) {
      throw new Refused("%s is not thin, so its snapshot needs a store".formatted(origin.name));
    }
    if (pool.dataUsed >= pool.dataBytes) {
      throw new Refused("pool %s is out of data space".formatted(pool.name));
    }
    return pool;
  }

  private InMemoryStorageState.Content add(
      InMemoryStorageState.Content origin,
      PlanBuilder.NameAndTags naming,
      Volume.Kind kind,
      InMemoryStorageState.@Nullable ThinPool pool) {
    var made =
        new InMemoryStorageState.Content(
            store.nextUuid("vol"), naming.storedName(), kind, origin.group, pool, origin.uuid, now);
    made.sizeBytes = origin.sizeBytes;
    made.mappedBytes = origin.mappedBytes;
    made.fileSystemBytes = origin.fileSystemBytes;
    made.fileSystemUsed = origin.fileSystemUsed;
    made.blocks = new InMemoryVolumeBlocks(origin.blocks);
    made.tags = naming.tags();
    made.active = false;
    store.volumes.put(made.uuid, made);
    return made;
  }

  private Draft copy(Change.CreateClone change) throws StorageException {
    var source = volume(change.source());
    var naming = builder.newClone(change);
    var pool = thinPoolOf(source);
    return Draft.of(
        source.group,
        "clone " + source.name,
        () -> add(source, naming, Volume.Kind.THIN, pool).active = change.active());
  }

  private Draft beginCopy(Change.BeginCopy change) throws StorageException {
    var pool = pool(change.pool());
    var naming = builder.in(pool.group).newCopy(change);
    var base = change.base() == null ? null : volume(change.base());

    return Draft.of(
        pool.group,
        "begin the copy " + change.name(),
        () -> {
          var made =
              new InMemoryStorageState.Content(
                  store.nextUuid("copy"),
                  naming.storedName(),
                  Volume.Kind.THIN,
                  pool.group,
                  pool,
                  change.origin(),
                  change.createdAt());
          made.sizeBytes = base == null ? change.sizeBytes() : base.sizeBytes;
          made.blocks =
              base == null ? new InMemoryVolumeBlocks() : new InMemoryVolumeBlocks(base.blocks);
          made.tags = naming.tags();
          made.active = false;
          store.volumes.put(made.uuid, made);
        });
  }

  private Draft sealCopy(String uuid, boolean complete) throws StorageException {
    var copy = volume(uuid);
    if (VolumeTags.copySourceIn(copy.tags).isEmpty()) {
      throw new Refused("%s is no copy".formatted(copy.name));
    }
    return !VolumeTags.isIncompleteCopy(copy.tags)
        ? Draft.nothing(copy.group)
        : Draft.of(
            copy.group,
            (complete ? "complete the copy " : "seal the copy ") + copy.name,
            () -> {
              copy.tags.removeIf(tag -> complete && VolumeTags.isIncompleteCopy(List.of(tag)));
              copy.kind = Volume.Kind.THIN_SNAPSHOT;
              copy.readOnly = true;
            });
  }

  private Draft rollBack(Change.RollBack change) throws StorageException {
    var volume = volume(change.volume());
    var snapshot = volume(change.snapshot());
    if (!volume.uuid.equals(snapshot.origin) || snapshot.isInvalid()) {
      throw new Refused("%s cannot replace %s".formatted(snapshot.name, volume.name));
    }
    var safety = change.safetySnapshot();
    if (safety != null) {
      var naming = builder.newSnapshot(volume.uuid, safety, List.of());
      builder.step(
          Message.verbatim("keep what %s holds now".formatted(volume.name)),
          () -> add(volume, naming, snapshot.kind, snapshot.pool).storeBytes = snapshot.storeBytes);
    }
    builder.rollBackInPlace(
        change,
        () ->
            builder.step(
                Message.verbatim("merge %s into %s".formatted(snapshot.name, volume.name)),
                () -> {
                  volume.fileSystemUsed = snapshot.fileSystemUsed;
                  volume.mappedBytes = snapshot.mappedBytes;
                  volume.blocks = new InMemoryVolumeBlocks(snapshot.blocks);
                  if (!change.keepSnapshot()) {
                    store.volumes.remove(snapshot.uuid);
                  }
                }));
    return builder.draft();
  }

  // --- growth

  private Draft extendVolume(Change.ExtendVolume change) throws StorageException {
    var volume = volume(change.volume());
    var size = extents(change.sizeBytes());
    if (size < volume.sizeBytes) {
      throw new Refused("%s is larger already, and is never made smaller".formatted(volume.name));
    }
    if (size > volume.sizeBytes
        && volume.active
        && store.volumes.values().stream()
            .anyMatch(
                it -> it.kind == Volume.Kind.CLASSIC_SNAPSHOT && volume.uuid.equals(it.origin))) {
      throw new Refused(
          "%s has classic snapshots, and is resized only while inactive".formatted(volume.name));
    }
    if (volume.kind == Volume.Kind.THICK) {
      checkFreeSpace(volume.group, size - volume.sizeBytes);
    }
    var effects = new ArrayList<Effect>();
    if (size > volume.sizeBytes) {
      effects.add(new Effect("extend " + volume.name, () -> volume.sizeBytes = size));
    }
    if (change.fileSystem() == Change.FileSystemResize.GROW
        || (change.fileSystem() == Change.FileSystemResize.GROW_IF_DETECTED && volume.mounted)) {
      checkMounted(volume);
      if (volume.fileSystemBytes < size) {
        effects.add(
            new Effect(
                "grow the file system on " + volume.name, () -> volume.fileSystemBytes = size));
      }
    }
    return new Draft(volume.group, effects);
  }

  private static void checkMounted(InMemoryStorageState.Content volume) throws Refused {
    if (!volume.mounted) {
      throw new Refused("%s is not mounted".formatted(volume.name));
    }
  }

  private Draft growFileSystem(Change.GrowFileSystem change) throws StorageException {
    var volume = volume(change.volume());
    checkMounted(volume);
    return volume.fileSystemBytes >= volume.sizeBytes
        ? Draft.nothing(volume.group)
        : Draft.of(
            volume.group,
            "grow the file system on " + volume.name,
            () -> volume.fileSystemBytes = volume.sizeBytes);
  }

  private Draft extendStore(Change.ExtendSnapshotStore change) throws StorageException {
    var snapshot = volume(change.snapshot());
    if (snapshot.isInvalid()) {
      throw new Refused("%s has overflowed".formatted(snapshot.name));
    }
    // The exception table takes 16 bytes for each chunk of 4 KiB.
    var size =
        extents(Math.min(change.sizeBytes(), snapshot.sizeBytes + snapshot.sizeBytes / 256 + 4096));
    if (size <= snapshot.storeBytes) {
      return Draft.nothing(snapshot.group);
    }
    checkFreeSpace(snapshot.group, size - snapshot.storeBytes);
    return Draft.of(
        snapshot.group, "extend the store of " + snapshot.name, () -> snapshot.storeBytes = size);
  }

  private Draft extendData(Change.ExtendPoolData change) throws StorageException {
    var pool = pool(change.pool());
    var size = extents(change.sizeBytes());
    checkFreeSpace(pool.group, size - pool.dataBytes);
    return size <= pool.dataBytes
        ? Draft.nothing(pool.group)
        : Draft.of(pool.group, "extend the data of " + pool.name, () -> pool.dataBytes = size);
  }

  private Draft extendMetadata(Change.ExtendPoolMetadata change) throws StorageException {
    var pool = pool(change.pool());
    var size = extents(change.sizeBytes());
    checkFreeSpace(pool.group, 2 * (size - pool.metadataBytes));
    return size <= pool.metadataBytes
        ? Draft.nothing(pool.group)
        : Draft.of(
            pool.group, "extend the metadata of " + pool.name, () -> pool.metadataBytes = size);
  }

  private Draft addDevices(Change.AddDevices change) throws StorageException {
    var group = store.groups.get(change.pool());
    if (group == null) {
      throw new NotFound("there is no group %s".formatted(change.pool()));
    }
    for (var device : change.devices()) {
      if (store.devicesInUse.contains(device)) {
        throw new Refused("%s holds something".formatted(device));
      }
    }
    if (group.devices.stream().map(Inventory.Device::path).toList().containsAll(change.devices())) {
      return Draft.nothing(group);
    }
    return Draft.of(
        group,
        "give %s to %s".formatted(String.join(", ", change.devices()), group.name),
        () -> change.devices().forEach(path -> addDevice(group, path, 1L << 30)));
  }

  void addDevice(InMemoryStorageState.Group group, String path, long bytes) {
    group.devices.add(
        new Inventory.Device(
            store.nextUuid("pv"), path, group.uuid, new SpaceUsage(bytes, 0), false));
  }

  private Draft trim(Change.Trim change) throws StorageException {
    var volume = volume(change.volume());
    checkMounted(volume);
    var pool = thinPoolOf(volume);
    return Draft.of(
        volume.group,
        "trim " + volume.name,
        () -> {
          var given = Math.max(0, volume.mappedBytes - volume.fileSystemUsed);
          volume.mappedBytes -= given;
          pool.dataUsed -= Math.min(pool.dataUsed, given);
        });
  }

  // --- settings

  private Draft activate(Change.Activate change) throws StorageException {
    var volume = volume(change.volume());
    return volume.active == change.active()
        ? Draft.nothing(volume.group)
        : Draft.of(volume.group, "activate " + volume.name, () -> volume.active = change.active());
  }

  private Draft setSelfExtension(Change.SetProperties change) throws StorageException {
    var pool = pool(change.target());
    if (change.properties().isEmpty()) {
      return Draft.nothing(pool.group);
    }
    if (store.lacking.contains(StorageCapability.AUTO_EXTEND)) {
      throw PropertyValidator.unsupported(PropertyTable.AUTO_EXTEND);
    }
    var rule =
        switch (change.properties().get(PropertyTable.AUTO_EXTEND)) {
          case AutoExtend.Off _ -> null;
          case AutoExtend.ByPercent by -> by.toRule();
          case AutoExtend.BySize _, AutoExtend.UpTo _ -> throw capabilities().unsupported(change);
        };
    return Draft.of(
        pool.group, "let the system extend " + pool.name, () -> pool.selfExtension = rule);
  }
}
