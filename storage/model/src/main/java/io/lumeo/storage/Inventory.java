package io.lumeo.storage;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.storage.naming.SnapshotNamingRules;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A system's pools, volumes and devices.
///
/// @param system the name of the system
/// @param warnings warnings of the system's own tools, one line each
/// @param isStale whether it may lack changes that were made before it was taken
/// @param totals null if `volumes` is complete; in the inventory of an [InventoryScope], the totals
///   of each pool by its UUID
@RecordBuilder
public record Inventory(
    String system,
    Instant takenAt,
    List<Pool> pools,
    List<Volume> volumes,
    List<Device> devices,
    List<String> warnings,
    boolean isStale,
    @JsonInclude(NON_NULL) @Nullable Map<String, PoolContents> totals)
    implements InventoryRecordBuilder.With {
  /// An inventory that is complete.
  public Inventory(
      String system,
      Instant takenAt,
      List<Pool> pools,
      List<Volume> volumes,
      List<Device> devices,
      List<String> warnings,
      boolean isStale) {
    this(system, takenAt, pools, volumes, devices, warnings, isStale, null);
  }

  /// An inventory that is complete and current.
  public Inventory(
      String system,
      Instant takenAt,
      List<Pool> pools,
      List<Volume> volumes,
      List<Device> devices,
      List<String> warnings) {
    this(system, takenAt, pools, volumes, devices, warnings, false);
  }

  /// The warning of an inventory that [is stale][#isStale].
  public static final String STALE_WARNING =
      "the system could not confirm its current state, so this data may be old";

  /// A physical device under a pool.
  ///
  /// @param pool the uuid of the pool it belongs to, or empty when it is free
  public record Device(String uuid, String path, String pool, SpaceUsage usage, boolean missing) {}

  /// A copy updated with the usage and health values that a later poll provides.
  public Inventory withUsage(List<UsageSample> usage) {
    if (usage.isEmpty()) {
      return this;
    }
    var samples = new HashMap<String, UsageSample>();
    usage.forEach(sample -> samples.put(sample.uuid(), sample));
    return with()
        .pools(pools.stream().map(pool -> withUsage(pool, samples.get(pool.uuid()))).toList())
        .volumes(
            volumes.stream().map(volume -> withUsage(volume, samples.get(volume.uuid()))).toList())
        .build();
  }

  /// Whether it lists all volumes, instead of those of an [InventoryScope].
  public boolean isComplete() {
    return totals == null;
  }

  /// The totals of a pool, including the volumes that this inventory leaves out.
  public PoolContents contents(Pool pool) {
    return totals == null
        ? PoolContents.of(pool, volumes)
        : Objects.requireNonNull(totals.get(pool.uuid()));
  }

  /// Returns this complete inventory, updated with the later inventory of a scope. A volume was
  /// deleted if the scope has its UUID and `part` lacks it. New volumes come last.
  public Inventory updatedWith(InventoryScope scope, Inventory part) {
    if (part.isComplete()) {
      return part;
    }
    var named = new HashSet<>(scope.names());
    var newer = new LinkedHashMap<String, Volume>();
    part.volumes.forEach(volume -> newer.put(volume.uuid(), volume));
    var all = new ArrayList<Volume>(volumes.size() + newer.size());
    for (var volume : volumes) {
      var changed = newer.remove(volume.uuid());
      if (changed != null) {
        all.add(changed);
      } else if (!named.contains(volume.uuid())) {
        all.add(volume);
      }
    }
    all.addAll(newer.values());
    return new Inventory(
        system,
        part.takenAt,
        part.pools,
        List.copyOf(all),
        part.devices,
        part.warnings,
        part.isStale);
  }

  private static Pool withUsage(Pool pool, @Nullable UsageSample sample) {
    return sample == null ? pool : sample.applyTo(pool);
  }

  private static Volume withUsage(Volume volume, @Nullable UsageSample sample) {
    return sample == null ? volume : volume.withUsage(sample.data(), sample.health());
  }

  /// A copy in which `changed` replaces the volume with the same UUID.
  public Inventory withVolume(Volume changed) {
    var all = volumes.stream().map(it -> it.uuid().equals(changed.uuid()) ? changed : it).toList();
    return withVolumes(all);
  }

  /// The pool with this uuid, or this name.
  public Optional<Pool> pool(String nameOrUuid) {
    for (var pool : pools) { // no stream: this is called for each of thousands of volumes
      if (pool.uuid().equals(nameOrUuid) || pool.name().equals(nameOrUuid)) {
        return Optional.of(pool);
      }
    }
    return Optional.empty();
  }

  /// The pool that stores the data of that pool's new volumes; usually the pool itself.
  public Optional<Pool> dataPool(String nameOrUuid) {
    return pool(nameOrUuid)
        .flatMap(pool -> pool(Objects.requireNonNullElse(pool.traits().dataPool(), pool.uuid())));
  }

  /// The number of bytes that [SpaceAccounting] counts for each byte of a volume.
  public int replicasOf(Volume volume) {
    var pool = pool(volume.pool());
    return pool.isPresent() && pool.get().usable() != null ? volume.layout().copies() : 1;
  }

  /// The volumes and snapshots whose data is stored in a pool, even if they belong to another.
  public List<Volume> volumesStoredIn(Pool pool) {
    return volumes.stream().filter(volume -> volume.dataPool().equals(pool.uuid())).toList();
  }

  /// The volume with this UUID or `pool/name`, where `pool` is its pool or that pool's parent.
  public Optional<Volume> volume(String nameOrUuid) {
    return volumes.stream()
        .filter(volume -> volume.uuid().equals(nameOrUuid) || hasName(volume, nameOrUuid))
        .findFirst();
  }

  private boolean hasName(Volume volume, String name) {
    var slash = name.lastIndexOf('/');
    if (slash < 0 || !name.substring(slash + 1).equals(volume.storedName())) {
      return false;
    }
    var group = name.substring(0, slash);
    for (var pool = pool(volume.pool()); pool.isPresent(); ) {
      if (pool.get().name().equals(group)) {
        return true;
      }
      var parent = pool.get().parent();
      pool = parent == null ? Optional.empty() : pool(parent);
    }
    return false;
  }

  /// The pool and stored name of a volume: `vg0/home`. See also [VolumeNameResolver#address].
  public String nameOf(Volume volume) {
    return pool(volume.pool()).map(pool -> rootPool(pool).name() + "/").orElse("")
        + volume.storedName();
  }

  /// The name of a snapshot's volume; empty for a volume, or if this inventory lacks it.
  public Optional<String> originNameOf(Volume snapshot) {
    return Optional.ofNullable(snapshot.origin())
        .filter(_ -> snapshot.isSnapshot())
        .flatMap(this::volume)
        .map(origin -> VolumeTags.trashedNameIn(origin.tags()).orElse(origin.name()));
  }

  /// As [#nameOf(Volume)], but `vg0/home@monday` for a snapshot that is stored under an alias.
  public String displayNameOf(Volume volume) {
    return volume.attributes().alias() == null ? nameOf(volume) : distinctNameOf(volume);
  }

  /// As [#nameOf(Volume)], but `vg0/home@monday` if the name alone is ambiguous. Scans all volumes.
  public String distinctNameOf(Volume volume) {
    boolean isUnique =
        volume.name().equals(volume.storedName())
            && volumes.stream().filter(other -> other.name().equals(volume.name())).count() <= 1;
    return isUnique ? nameOf(volume) : new VolumeNameResolver(this).pathWithPool(volume);
  }

  /// The display name of a pool: `vg0/thin`, or `images`.
  public String nameOf(Pool pool) {
    var outer = rootPool(pool);
    return outer.uuid().equals(pool.uuid()) ? pool.name() : outer.name() + "/" + pool.name();
  }

  /// The name of the pool or volume with this UUID.
  public Optional<String> nameOf(String uuid) {
    return pool(uuid).map(this::nameOf).or(() -> volume(uuid).map(this::nameOf));
  }

  /// The snapshot naming rules of the pool with this UUID.
  public SnapshotNamingRules snapshotNames(String pool) {
    return pool(pool).map(one -> one.traits().snapshotNames()).orElse(SnapshotNamingRules.DEFAULT);
  }

  /// The name for a snapshot of a volume that is taken at `now`: `home-20260301T120000Z`.
  public String snapshotName(Volume volume, Instant now) {
    return nameWithTime(volume, volume.name(), now);
  }

  /// The name for the safety snapshot that is taken before a rollback.
  public String safetySnapshotName(Volume volume, Instant now) {
    return nameWithTime(volume, volume.name() + "-before-restore", now);
  }

  private String nameWithTime(Volume volume, String stem, Instant now) {
    var time =
        DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
    return snapshotNames(volume.pool()).sanitize(stem + "-" + time.format(now));
  }

  /// The pool whose free space a pool grows into: its volume group, or itself.
  public Pool rootPool(Pool pool) {
    return pool.parent() == null ? pool : pool(pool.parent()).orElse(pool);
  }

  /// The pools that are not part of another pool.
  public List<Pool> rootPools() {
    return pools.stream().filter(pool -> pool.parent() == null && !pool.sharesAllSpace()).toList();
  }

  /// The capacity of all pools, counting shared space once.
  public SpaceUsage totalSpace() {
    long used = 0;
    long ownFree = 0;
    long sharedFree = 0;
    for (var pool : rootPools()) {
      used += pool.dataCapacity().usedBytes();
      if (pool.traits().sharing() == PoolTraits.SpaceSharing.FREE_SPACE) {
        sharedFree = Math.max(sharedFree, pool.dataCapacity().freeBytes());
      } else {
        ownFree += pool.dataCapacity().freeBytes();
      }
    }
    return new SpaceUsage(used + ownFree + sharedFree, used);
  }

  /// The capacity of several systems. Pools on one disk count its free space once.
  static long totalSizeBytes(List<Inventory> systems) {
    long total = 0;
    var unclaimedByDisk = new HashMap<String, Long>();
    for (var system : systems) {
      total += system.totalSpace().sizeBytes();
      for (var pool : system.rootPools()) {
        var file = pool.dataFile();
        if (file != null) {
          long unclaimed = unclaimedByDisk.getOrDefault(file.disk(), file.diskFreeBytes());
          long spare = file.diskLimitBytes(pool.data()) - pool.dataCapacity().sizeBytes();
          long claimed = file.diskFreeBytes() - spare;
          total -= Math.max(0, claimed - unclaimed);
          unclaimedByDisk.put(file.disk(), Math.max(0, unclaimed - claimed));
        }
      }
    }
    return total;
  }

  /// The snapshots whose recorded origin is this volume.
  public List<Volume> snapshotsOf(String uuid) {
    return volumes.stream()
        .filter(volume -> volume.isSnapshot() && uuid.equals(volume.origin()))
        .toList();
  }
}
