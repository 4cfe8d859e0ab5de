package io.lumeo.service.inventory;

import io.lumeo.agent.ExclusiveSizeCache;
import io.lumeo.agent.ExclusiveSizeCache.Count;
import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ObservedSystem;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.inventory.InventoryService.InventoryListing;
import io.lumeo.service.policy.BackupHealthCheck;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Pool;
import io.lumeo.storage.PoolContents;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyTags;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Lists and describes volumes and snapshots, with the space that deleting each would free. For one
/// request.
public final class VolumeLister {
  /// Keeps concurrent requests from overwriting each other's counts.
  private static final Object CACHE_LOCK = new Object();

  /// The metadata in use, and the number of volumes and snapshots, up to which a pool is small.
  private static final long SMALL_METADATA_BYTES = 64 << 20;

  private static final int SMALL_VOLUME_COUNT = 200;

  private final ServiceContext context;
  private boolean countsSmallPools;
  private Instant now = Instant.MAX;
  private long snapshotCount;

  public VolumeLister(ServiceContext context) {
    this.context = context;
  }

  /// Sets whether lists count the space of small pools instead of showing cached values. That suits
  /// a person, but not a client that polls.
  public VolumeLister countingSmallPools(boolean enabled) {
    countsSmallPools = enabled;
    return this;
  }

  /// A list of volumes.
  ///
  /// @param snapshotCount of the addressed objects, whether listed or not, outside the trash
  /// @param takenAt when the first system was read
  public record VolumeListResult(
      InventoryListing<SystemVolumes> systems, long snapshotCount, Instant takenAt) {

    /// The rows of all systems. Each has its volumes first, then its snapshots from old to new.
    public InventoryListing<VolumeListRow> volumes() {
      var rows =
          systems.rows().stream()
              .flatMap(one -> rows(one.names(), inListOrder(one.volumes()), one.counts()).stream());
      return new InventoryListing<>(rows.toList(), systems.hasPool(), systems.hasFaults());
    }
  }

  /// The selected volumes of one system.
  ///
  /// @param counts the exclusive space by UUID, where it is known
  public record SystemVolumes(
      VolumeNameResolver names, List<Volume> volumes, Map<String, Count> counts) {}

  /// Lists the volumes that `filter` accepts.
  ///
  /// @param address a system, pool or volume; null for all systems
  /// @param exact whether to count exclusive space now, which can take minutes
  public VolumeListResult list(
      @Nullable StorageAddress address, boolean exact, Predicate<Volume> filter)
      throws IOException {
    var volumes = select(address, exact, filter);
    return new VolumeListResult(volumes, snapshotCount, now);
  }

  /// Finds one volume.
  ///
  /// @param exact whether to count its exclusive space now
  public SystemVolumes find(VolumeLookup ref, boolean exact) throws IOException {
    return new InventoryService(context)
        .read(
            ref.address(),
            scopeOf(ref.address().path()),
            (target, outline) -> {
              var names = withDetails(target, outline, ref.resolve(outline)::equals, exact);
              var one = List.of(ref.resolve(names));
              return new SystemVolumes(names, one, counts(target, names.inventory(), one, exact));
            });
  }

  /// Counts the exclusive space of volumes now, and caches it for lists.
  ///
  /// @param uuids empty for all volumes of the system; unknown ones are ignored
  public SortedMap<String, Long> exclusiveBytes(String system, List<String> uuids)
      throws IOException {
    var target = context.observer().locate(system);
    var inventory = target.inventory();
    var wanted = Set.copyOf(uuids);
    var volumes =
        inventory.volumes().stream()
            .filter(one -> wanted.isEmpty() || wanted.contains(one.uuid()))
            .toList();
    var bytes = new TreeMap<String, Long>();
    counts(target, inventory, volumes, true)
        .forEach((uuid, count) -> bytes.put(uuid, count.exclusiveBytes()));
    bytes.keySet().retainAll(volumes.stream().map(Volume::uuid).collect(Collectors.toSet()));
    return bytes;
  }

  /// Counts the space that deleting each set of snapshots would free. Omits the sets that the
  /// system cannot measure.
  ///
  /// @throws IOException if a set is empty or a UUID is repeated
  public Map<String, Long> freedBytes(String system, Map<String, List<String>> sets)
      throws IOException {
    var seen = new HashSet<String>();
    var wanted = new HashMap<String, Set<String>>();
    for (var set : sets.entrySet()) {
      if (set.getValue().isEmpty() || !set.getValue().stream().allMatch(seen::add)) {
        throw new StorageException.InvalidArgument(
            "each set needs at least one snapshot, and no snapshot may be listed twice");
      }
      wanted.put(set.getKey(), Set.copyOf(set.getValue()));
    }
    try (var progress = context.progress(ProgressActivity.STEPS)) {
      return context.observer().locate(system).reader().space().freedBytes(wanted, progress);
    }
  }

  /// The properties of one volume as JSON values, with its space counted now.
  ///
  /// @param isForPeople whether to format the space, tags and properties for display
  public Map<String, @Nullable Object> show(VolumeLookup ref, boolean isForPeople)
      throws IOException {
    return new InventoryService(context)
        .read(
            ref.address(),
            scopeOf(ref.address().path()),
            (target, outline) -> {
              var names = withDetails(target, outline, ref.resolve(outline)::equals, true);
              return fields(
                  target,
                  names,
                  backupHealthCheck()
                      .withoutVanishedBackups(List.of(ref.resolve(names)), target)
                      .getFirst(),
                  isForPeople);
            });
  }

  /// The volumes that `filter` accepts: of the system, pool or volume of an address, or of all
  /// systems. The snapshots of a volume count as part of it.
  private InventoryListing<SystemVolumes> select(
      @Nullable StorageAddress address, boolean exact, Predicate<Volume> filter)
      throws IOException {
    return new InventoryService(context)
        .list(
            address,
            scopeOf(address == null ? "" : address.path()),
            (target, outline) -> {
              var scope = within(outline, address == null ? "" : address.path());
              var names = withDetails(target, outline, scope.and(filter), exact);
              var volumes = new ArrayList<Volume>();
              for (var volume : names.inventory().volumes()) {
                if (scope.test(volume)) {
                  snapshotCount +=
                      volume.isSnapshot() && !VolumeNameResolver.isTrashed(volume) ? 1 : 0;
                  if (filter.test(volume)) {
                    volumes.add(volume);
                  }
                }
              }
              warnOfUnwritablePools(names, volumes);
              now = Collections.min(List.of(now, names.inventory().takenAt()));
              return volumes.isEmpty()
                  ? List.of()
                  : List.of(
                      new SystemVolumes(
                          names,
                          backupHealthCheck().withoutVanishedBackups(volumes, target),
                          counts(target, names.inventory(), volumes, exact)));
            });
  }

  /// A volume's row includes the space of its snapshots.
  private static InventoryScope scopeOf(String path) {
    return InventoryScope.of(path).to(InventoryScope.Depth.SNAPSHOTS);
  }

  /// Creation times can be equal: LVM and Ceph record only seconds.
  private static List<Volume> inListOrder(List<Volume> volumes) {
    var byAge =
        Comparator.comparing(
                (Volume one) -> Objects.requireNonNullElse(one.createdAt(), Instant.MIN))
            .thenComparing(one -> Objects.requireNonNullElse(one.attributes().sequence(), 0L));
    return Stream.concat(
            volumes.stream().filter(one -> !one.isSnapshot()),
            volumes.stream().filter(Volume::isSnapshot).sorted(byAge))
        .toList();
  }

  private static List<VolumeListRow> rows(
      VolumeNameResolver names, List<Volume> volumes, Map<String, Count> counts) {

    var trashed = new HashMap<String, Integer>();
    var snapshots = new HashMap<String, Integer>();
    for (var volume : names.inventory().volumes()) {
      if (VolumeNameResolver.isTrashed(volume)) {
        trashed.merge(formerName(names, volume), 1, Integer::sum);
      }
      if (volume.isSnapshot()) {
        snapshots.merge(volume.name(), 1, Integer::sum);
      }
    }
    var rows = new ArrayList<VolumeListRow>();
    for (var volume : volumes) {
      var address = names.address(volume).toString();
      // Only the names in the trash tell two of the same former name apart.
      if (VolumeNameResolver.isTrashed(volume)
          && trashed.getOrDefault(formerName(names, volume), 0) == 1) {
        address =
            address.substring(0, address.length() - volume.name().length())
                + formerName(names, volume);
      }
      var origin = names.anyOrigin(volume).orElse(null);
      var from = origin == null ? null : ownName(origin);
      if (origin != null && origin.isSnapshot() && snapshots.getOrDefault(origin.name(), 0) > 1) {
        from = names.address(origin).path();
      }
      rows.add(row(names.inventory(), volume, address, from, counts.get(volume.uuid())));
    }
    return rows;
  }

  /// The figures of a thin volume do not show that it or its pool accepts no more data.
  private void warnOfUnwritablePools(VolumeNameResolver names, List<Volume> listed) {
    listed.stream()
        .filter(Volume::isAtQuota)
        .forEach(one -> context.warn(names.address(one) + ": " + one.health().reason()));
    for (var pool : names.inventory().pools()) {
      var problem = unwritableReason(pool);
      if (problem != null && listed.stream().anyMatch(one -> one.dataPool().equals(pool.uuid()))) {
        context.warn(
            "%s %s; run '%s' for advice"
                .formatted(
                    HumanFormat.pool(names.address(pool).toString()),
                    problem,
                    context.command(
                        RemedyAction.DIAGNOSE_ADDRESS.of(names.address(pool).system()))));
      }
    }
  }

  private static @Nullable String unwritableReason(Pool pool) {
    if (pool.properties().get(PropertyTable.READ_ONLY)) {
      return null; // read-only by choice
    }
    var full = "is full: writes that need new space wait or fail";
    return switch (pool.health().state()) {
      case OUT_OF_SPACE -> full;
      case READ_ONLY -> "is read-only: " + pool.health().reason();
      case INVALID, FAILED -> "has failed: " + pool.health().reason();
      case OK, UNKNOWN, WARNING, DEGRADED -> {
        if (!pool.isThin() || pool.dataCapacity().ratio() < 1) {
          yield null;
        }
        yield pool.usable() == null ? full : "is full: new data cannot be fully replicated";
      }
    };
  }

  /// Reads the full inventory if the outline lacks a requested volume's mounts, or its usage if
  /// `needsUsage` is set.
  private static VolumeNameResolver withDetails(
      ObservedSystem target,
      VolumeNameResolver outline,
      Predicate<Volume> wanted,
      boolean needsUsage)
      throws IOException {
    boolean isUnknown =
        outline.inventory().volumes().stream()
            .filter(wanted)
            .anyMatch(one ->
                mayHideMount(one)
                    || (needsUsage
                        && one.data() == null
                        && (one.kind() == Volume.Kind.THIN
                            || one.kind() == Volume.Kind.THIN_SNAPSHOT)));
    return isUnknown ? target.names(target.inventory()) : outline;
  }

  private static boolean mayHideMount(Volume volume) {
    var address = volume.attributes().address();
    return volume.open()
        && volume.fileSystem() == null
        && address != null
        && address.startsWith("/dev/");
  }

  private Map<String, @Nullable Object> fields(
      ObservedSystem target, VolumeNameResolver names, Volume volume, boolean isForPeople)
      throws IOException {
    var one = List.of(volume);
    var counts = new HashMap<String, Count>();
    try {
      counts.putAll(count(target, names.inventory(), one));
      addUnsharedSnapshots(counts, names.inventory(), one, Set.of());
    } catch (StorageException failure) {
      context.warn(
          "cannot compute the space used exclusively by each volume: " + failure.getMessage());
    }
    if (!counts.containsKey(volume.uuid())) {
      counts.putAll(counts(target, names.inventory(), one, false));
    }
    var row = rows(names, one, counts).getFirst();
    var fields = new LinkedHashMap<String, @Nullable Object>(JsonRecordMapper.fields(row));
    fields.remove("until");
    if (isForPeople) {
      fields.put("tags", VolumeTags.forDisplay(row.tags(), row.isDamaged()));
      fields.remove("isDamaged");
      fields.replace("properties", row.properties().toString());
    }
    target.reader().monitoring().details(volume.uuid()).forEach(fields::putIfAbsent);
    return isForPeople ? SpaceFieldFormatter.ofVolume(fields, row.space()) : fields;
  }

  private static Predicate<Volume> within(VolumeNameResolver names, String path)
      throws StorageException {
    if (path.isEmpty()) {
      return _ -> true;
    }
    var inventory = names.inventory();
    // A pool and one of its volumes can have the same name; the volume is the likelier meaning.
    if (names.isPool(path)
        && inventory.volumes().stream().noneMatch(one -> one.name().equals(path))) {
      var pool = names.pool(path).uuid();
      return volume ->
          volume.pool().equals(pool)
              || inventory.pool(volume.pool()).map(Pool::parent).filter(pool::equals).isPresent();
    }
    var copies = names.isVolumeOrSnapshot(path) ? List.<Volume>of() : names.copiesOf(path);
    if (!copies.isEmpty()) {
      var uuids = copies.stream().map(Volume::uuid).collect(Collectors.toSet());
      return volume -> uuids.contains(volume.uuid());
    }
    var uuid =
        names.volumeOrSnapshot(path, path.contains("@") ? "volume" : "pool or volume").uuid();
    return volume ->
        volume.uuid().equals(uuid) || (volume.isSnapshot() && uuid.equals(volume.origin()));
  }

  private Map<String, Count> counts(
      ObservedSystem target, Inventory inventory, List<Volume> volumes, boolean exact)
      throws IOException {
    var counts = new HashMap<String, Count>();
    var unsharedPools = new HashSet<String>();
    for (var pool : inventory.pools()) {
      var all = inventory.volumes().stream().filter(one -> one.pool().equals(pool.uuid())).toList();
      var contents = inventory.contents(pool);
      if (!contents.mayShareBlocks()) {
        unsharedPools.add(pool.uuid());
        all.forEach(
            one -> counts.put(one.uuid(), new Count(one.allocatedBytes(), inventory.takenAt())));
        continue;
      }
      var wanted = volumes.stream().filter(one -> one.pool().equals(pool.uuid())).toList();
      if (exact && !wanted.isEmpty()) {
        var fresh = count(target, inventory, wanted);
        synchronized (CACHE_LOCK) {
          var known = target.counts(pool.uuid(), _ -> true).with(fresh, inventory, pool.uuid());
          saveCounts(target, pool, known);
          counts.putAll(known.byUuid());
        }
      } else if (!wanted.isEmpty()) {
        var uuids = wanted.stream().map(Volume::uuid).collect(Collectors.toSet());
        counts.putAll(target.counts(pool.uuid(), uuids::contains).byUuid());
      }
      if (countsSmallPools && !exact && !wanted.isEmpty() && isSmall(pool, contents)) {
        try {
          counts.putAll(count(target, inventory, wanted));
        } catch (StorageException failure) {
          context.warn("showing cached space usage: " + failure.getMessage());
        }
      }
    }
    if (!exact) {
      ExclusiveSizeCache.in(inventory)
          .forEach((uuid, current) -> counts.merge(uuid, current, VolumeLister::refresh));
    }
    addUnsharedSnapshots(counts, inventory, volumes, unsharedPools);
    return counts;
  }

  private static boolean isSmall(Pool pool, PoolContents contents) {
    var metadata = pool.metadata();
    return pool.supports(StorageCapability.FAST_SPACE_COUNT)
        && !Set.of(HealthStatus.State.FAILED, HealthStatus.State.INVALID)
            .contains(pool.health().state())
        && metadata != null
        && metadata.usedBytes() <= SMALL_METADATA_BYTES
        && contents.count() <= SMALL_VOLUME_COUNT;
  }

  /// No inventory reports the space of snapshots, so it stays with the age of the cached count.
  private static Count refresh(Count cached, Count current) {
    return cached.snapshotsBytes() == null
        ? current
        : new Count(current.exclusiveBytes(), cached.countedAt(), cached.snapshotsBytes());
  }

  /// Adds the space of snapshots where it needs no scan: there are none, or they share no blocks.
  private static void addUnsharedSnapshots(
      Map<String, Count> counts,
      Inventory inventory,
      List<Volume> volumes,
      Set<String> unsharedPools) {
    var byVolume = ExclusiveSizeCache.snapshotsByVolume(inventory);
    for (var volume : volumes) {
      var snapshots = byVolume.getOrDefault(volume.uuid(), List.of());
      if (!volume.isSnapshot()
          && snapshots.stream().allMatch(one -> unsharedPools.contains(one.pool()))) {
        long bytes = snapshots.stream().mapToLong(Volume::allocatedBytes).sum();
        counts.computeIfPresent(volume.uuid(), (_, count) -> count.withSnapshots(bytes));
      }
    }
  }

  private Map<String, Count> count(ObservedSystem target, Inventory inventory, List<Volume> volumes)
      throws IOException {
    var uuids = volumes.stream().map(Volume::uuid).collect(Collectors.toSet());
    try (var progress = context.progress(ProgressActivity.STEPS)) {
      var counts =
          ExclusiveSizeCache.at(
              target.reader().space().exclusiveBytes(uuids, progress), inventory.takenAt());
      return ExclusiveSizeCache.measureSnapshots(
          counts, target.reader(), inventory, progress, context::warn);
    }
  }

  private void saveCounts(ObservedSystem target, Pool pool, ExclusiveSizeCache counts) {
    try {
      target.saveCounts(pool.uuid(), counts);
    } catch (IOException failure) {
      context.warn(
          "cannot cache the volumes' exclusive space usage for later listings: "
              + failure.getMessage());
    }
  }

  private static VolumeListRow row(
      Inventory inventory,
      Volume volume,
      String address,
      @Nullable String origin,
      @Nullable Count count) {
    var fileSystem = volume.fileSystem();
    var usage = fileSystem == null ? null : fileSystem.usage();
    return new VolumeListRow(
        volume.name(),
        kind(volume, origin != null),
        address,
        volume.sizeBytes(),
        count == null ? null : count.countedAt(),
        origin,
        volume.createdAt(),
        volume.tags().stream().filter(tag -> !PropertyTags.isProperty(tag)).toList(),
        volume.properties(),
        volume.attributes().externalOrigin(),
        volume.attributes().address(),
        VolumeTags.lastBackupIn(volume.tags()).orElse(null),
        VolumeTags.trashedUntilIn(volume.tags()).orElse(null),
        volume.uuid(),
        fileSystem == null ? null : fileSystem.type(),
        fileSystem == null ? List.of() : fileSystem.mountPoints(),
        fileSystem == null ? FileSystemInfo.MountState.UNMOUNTED : fileSystem.state(),
        fileSystem == null ? null : fileSystem.problem(),
        usage == null ? null : usage.sizeBytes(),
        usage == null ? null : usage.usedBytes(),
        ExclusiveSizeCache.spaceOf(inventory, volume, count),
        VolumeDamage.isDamaged(volume),
        volume.holders().isEmpty()
            ? null
            : volume.holders().stream().map(VolumeHolder::describe).toList());
  }

  private static String ownName(Volume volume) {
    return VolumeTags.trashedNameIn(volume.tags()).orElse(volume.name());
  }

  /// Imports and restores clone a temporary snapshot. Without its origin, a clone is a plain
  /// volume.
  private static String kind(Volume volume, boolean hasOrigin) {
    if (volume.isIncompleteCopy()) {
      return "incomplete";
    }
    if (volume.tags().contains(VolumeTags.DIVERGED)) {
      return "diverged";
    }
    return volume.isSnapshot() ? "snapshot" : hasOrigin ? "clone" : "volume";
  }

  private static String formerName(VolumeNameResolver names, Volume trashed) {
    return names.ownerName(trashed).map(owner -> owner + "@").orElse("") + ownName(trashed);
  }

  private BackupHealthCheck backupHealthCheck() {
    return new BackupHealthCheck(context, () -> context.observer().serverFaults(""));
  }
}
