package io.lumeo.testing;

import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.PoolTraits;
import io.lumeo.storage.RaidLayout;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The state of a [InMemoryStorageSystem]: volume groups, thin pools, volumes and snapshots. Not
/// thread-safe.
final class InMemoryStorageState {
  static final long EXTENT_BYTES = 4L << 20;
  static final String MANAGED = "lumeo.managed";

  final Map<String, Group> groups = new LinkedHashMap<>();
  final Map<String, ThinPool> pools = new LinkedHashMap<>();
  final Map<String, Content> volumes = new LinkedHashMap<>();

  /// The paths of devices that contain data but belong to no group.
  final Set<String> devicesInUse = new HashSet<>();

  /// The capabilities that no pool or volume of this system has.
  final Set<StorageCapability> lacking = EnumSet.noneOf(StorageCapability.class);

  /// The prefix of the UUID in a volume's network address; null if volumes are local devices.
  @Nullable String addressPrefix;

  final String system;
  private int lastUuid;

  /// @param system the system name, which makes UUIDs unique across systems
  InMemoryStorageState(String system) {
    this.system = system;
  }

  static final class Group {
    final String uuid;
    final String name;
    final List<Inventory.Device> devices = new ArrayList<>();
    long sequence = 1;

    /// Set if the group is hidden, and only holds one stand-alone pool with these traits.
    @Nullable PoolTraits standalone;

    Group(String uuid, String name) {
      this.uuid = uuid;
      this.name = name;
    }

    long sizeBytes() {
      return devices.stream().mapToLong(device -> device.usage().sizeBytes()).sum();
    }
  }

  static final class ThinPool {
    final String uuid;
    final String name;
    final Group group;
    long dataBytes;
    long dataUsed;
    long metadataBytes;
    long metadataUsed;
    Pool.@Nullable AutoExtendRule selfExtension;
    HealthStatus health = HealthStatus.ok();

    ThinPool(String uuid, String name, Group group) {
      this.uuid = uuid;
      this.name = name;
      this.group = group;
    }
  }

  /// A volume or a snapshot.
  static final class Content {
    final String uuid;
    final Group group;
    final @Nullable ThinPool pool;
    final @Nullable String origin;
    final Instant createdAt;
    Volume.Kind kind;
    String name;
    long sizeBytes;
    long mappedBytes;
    long storeBytes;
    long storeUsed;
    long fileSystemBytes;
    long fileSystemUsed;
    boolean mounted = true;
    boolean readOnly;
    boolean active = true;
    boolean open;
    boolean readable = true;
    boolean verifiable = true;
    boolean raw;
    boolean tooSlow;
    SortedSet<String> tags = new TreeSet<>();

    /// The simulated block contents of a thin volume.
    InMemoryVolumeBlocks blocks = new InMemoryVolumeBlocks();

    Content(
        String uuid,
        String name,
        Volume.Kind kind,
        Group group,
        @Nullable ThinPool pool,
        @Nullable String origin,
        Instant createdAt) {
      this.uuid = uuid;
      this.name = name;
      this.kind = kind;
      this.group = group;
      this.pool = pool;
      this.origin = origin;
      this.createdAt = createdAt;
    }

    boolean isSnapshot() {
      return kind == Volume.Kind.CLASSIC_SNAPSHOT || kind == Volume.Kind.THIN_SNAPSHOT;
    }

    boolean isInvalid() {
      return kind == Volume.Kind.CLASSIC_SNAPSHOT && storeUsed >= storeBytes;
    }
  }

  String nextUuid(String prefix) {
    lastUuid++;
    return "%s-%s-%06d".formatted(prefix, system, lastUuid);
  }

  /// Returns a group's allocated space: pools with their metadata and its spare, thick volumes and
  /// snapshot stores.
  long usedBytes(Group group) {
    var spare = 0L;
    var used = 0L;
    for (var pool : pools.values()) {
      if (pool.group == group) {
        used += pool.dataBytes + pool.metadataBytes;
        spare = Math.max(spare, pool.metadataBytes);
      }
    }
    for (var volume : volumes.values()) {
      if (volume.group == group) {
        used +=
            switch (volume.kind) {
              case THICK, OTHER -> volume.sizeBytes;
              case CLASSIC_SNAPSHOT -> volume.storeBytes;
              case THIN, THIN_SNAPSHOT -> 0;
            };
      }
    }
    return used + spare;
  }

  long freeBytes(Group group) {
    return group.sizeBytes() - usedBytes(group);
  }

  Inventory inventory(Instant at) {
    var shownPools = new ArrayList<Pool>();
    var devices = new ArrayList<Inventory.Device>();
    for (var group : groups.values()) {
      if (group.standalone == null) {
        shownPools.add(shown(group));
        devices.addAll(group.devices);
      }
    }
    pools.values().forEach(pool -> shownPools.add(shown(pool)));
    return new Inventory(
        system,
        at,
        List.copyOf(shownPools),
        volumes.values().stream().map(this::shown).toList(),
        List.copyOf(devices),
        List.of());
  }

  private Pool shown(Group group) {
    return new Pool(
        group.uuid,
        group.name,
        SamplePoolTraits.VOLUME_GROUP,
        null,
        new SpaceUsage(group.sizeBytes(), usedBytes(group)),
        null,
        EXTENT_BYTES,
        group.sequence,
        null,
        new TreeSet<>(),
        HealthStatus.ok(),
        EnumSet.of(StorageCapability.ADD_DEVICES, StorageCapability.EXTEND_DATA));
  }

  Pool shown(ThinPool pool) {
    var standalone = pool.group.standalone;
    return new Pool(
        pool.uuid,
        pool.name,
        standalone == null ? SamplePoolTraits.THIN_POOL : standalone,
        standalone == null ? pool.group.uuid : null,
        new SpaceUsage(pool.dataBytes, pool.dataUsed),
        standalone != null ? null : new SpaceUsage(pool.metadataBytes, pool.metadataUsed),
        64 << 10,
        pool.group.sequence,
        pool.selfExtension,
        new TreeSet<>(),
        pool.health,
        offered(
            EnumSet.of(
                StorageCapability.THIN_SNAPSHOT,
                StorageCapability.EXTEND_DATA,
                StorageCapability.EXTEND_METADATA,
                StorageCapability.SCRUB,
                StorageCapability.REPAIR_DATA,
                StorageCapability.AUTO_EXTEND,
                StorageCapability.TRIM)));
  }

  private Set<StorageCapability> offered(EnumSet<StorageCapability> possible) {
    possible.removeAll(lacking);
    return possible;
  }

  Volume shown(Content volume) {
    var path =
        addressPrefix == null ? "/dev/%s/%s".formatted(volume.group.name, volume.name) : null;
    var address = addressPrefix == null ? path : addressPrefix + volume.uuid + "/0";
    return new Volume(
            volume.uuid,
            volume.name,
            volume.pool == null ? volume.group.uuid : volume.pool.uuid,
            volume.kind,
            volume.sizeBytes,
            path,
            data(volume),
            volume.origin,
            volume.createdAt,
            new TreeSet<>(volume.tags),
            volume.active,
            volume.open,
            volume.readOnly,
            fileSystem(volume),
            volume.isInvalid()
                ? new HealthStatus(HealthStatus.State.INVALID, volume.name + " has overflowed")
                : HealthStatus.ok(),
            offered(capabilities(volume)),
            RaidLayout.LINEAR,
            Volume.Attributes.NONE.withAddress(volume.active ? address : null))
        .resolveAlias();
  }

  private static @Nullable SpaceUsage data(Content volume) {
    return switch (volume.kind) {
      case THICK, OTHER -> null;
      case THIN, THIN_SNAPSHOT -> new SpaceUsage(volume.sizeBytes, volume.mappedBytes);
      case CLASSIC_SNAPSHOT ->
          new SpaceUsage(volume.storeBytes, Math.min(volume.storeUsed, volume.storeBytes));
    };
  }

  private static @Nullable FileSystemInfo fileSystem(Content volume) {
    return volume.isSnapshot() || volume.fileSystemBytes == 0
        ? null
        : new FileSystemInfo(
            "ext4",
            null,
            volume.mounted ? "/srv/" + volume.name : null,
            volume.mounted ? new SpaceUsage(volume.fileSystemBytes, volume.fileSystemUsed) : null);
  }

  private static EnumSet<StorageCapability> capabilities(Content volume) {
    var can =
        switch (volume.kind) {
          case THICK ->
              EnumSet.of(StorageCapability.CLASSIC_SNAPSHOT, StorageCapability.EXTEND_ONLINE);
          case THIN ->
              EnumSet.of(
                  StorageCapability.THIN_SNAPSHOT,
                  StorageCapability.CLONE,
                  StorageCapability.EXTEND_ONLINE,
                  StorageCapability.TRIM);
          case THIN_SNAPSHOT ->
              EnumSet.of(
                  StorageCapability.THIN_SNAPSHOT,
                  StorageCapability.CLONE,
                  StorageCapability.ROLL_BACK);
          case CLASSIC_SNAPSHOT -> EnumSet.of(StorageCapability.ROLL_BACK);
          case OTHER -> EnumSet.noneOf(StorageCapability.class);
        };
    if (volume.tags.contains(MANAGED)) {
      can.add(StorageCapability.TRASH);
    }
    return can;
  }
}
