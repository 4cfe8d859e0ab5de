package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.TimedOut;
import io.lumeo.ceph.report.CephClusterStats;
import io.lumeo.ceph.report.OsdMap;
import io.lumeo.ceph.report.RbdNamespace;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.PoolTraits;
import io.lumeo.storage.RaidLayout;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.PoolRemedies;
import io.lumeo.storage.naming.SnapshotNamingRules;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyTable;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The result of one cluster scan, and its mapping to the storage model.
///
/// @param defaultDataPools keyed by pool id
/// @param warnings warnings not specific to a namespace
/// @param mappings keyed by spec
/// @param written the results of [CephStateReader#writtenBytes] by namespace uuid; empty in an
///   outline
/// @param times the results of [CephStateReader#snapshotTimes] by namespace uuid
/// @param headerTags the results of [RbdKeyDetector#tags] by namespace uuid
record CephInventory(
    Instant takenAt,
    OsdMap map,
    CephClusterStats stats,
    List<RbdNamespaceListing> listings,
    Map<Long, OsdMap.RadosPool> defaultDataPools,
    List<String> warnings,
    Map<String, RbdDeviceMapping> mappings,
    Map<String, Map<String, Long>> written,
    Map<String, Map<String, Instant>> times,
    Map<String, Map<String, Set<String>>> headerTags) {
  /// BlueStore's allocation unit; space is not allocated in full objects.
  private static final long UNIT_BYTES = 4096;

  /// @param withSizes whether to query each image's usage
  static CephInventory read(
      CephClient client,
      CephStateReader reader,
      RbdImageLocationCache locations,
      RbdKeyDetector keys,
      Instant now,
      OsdMap map,
      CephClusterStats stats,
      boolean withSizes)
      throws StorageException {
    var scan =
        new CephInventory(
            now,
            map,
            stats,
            new ArrayList<>(),
            new HashMap<>(),
            new ArrayList<>(),
            RbdDeviceMapping.read(client, map.fsid()),
            new HashMap<>(),
            new HashMap<>(),
            new HashMap<>());
    for (var namespace : reader.namespaces(map, scan.warnings::add)) {
      if (namespace.name().isEmpty()) {
        reader
            .defaultDataPool(map, namespace.pool())
            .ifPresent(pool -> scan.defaultDataPools.put(namespace.pool().id(), pool));
      }
      var listing = locations.list(map, namespace);
      scan.listings.add(listing);
      scan.times.put(namespace.uuid(), reader.snapshotTimes(listing));
      scan.headerTags.put(namespace.uuid(), keys.tags(listing));
      if (withSizes && !listing.all().isEmpty()) {
        try {
          scan.written.put(
              namespace.uuid(), reader.writtenBytes(namespace, listing.warnings()::add));
        } catch (CommandFailed | TimedOut | NotFound e) {
          listing
              .warnings()
              .add(
                  ("cannot measure the images of %s: %s; if an image is slow to measure,"
                          + " run 'rbd object-map rebuild'")
                      .formatted(namespace.spec(), e.getMessage()));
        }
      }
    }
    return scan;
  }

  /// Returns the listing of the namespace that is or contains this uuid.
  Optional<RbdNamespaceListing> listingOf(String uuid) {
    return listings.stream()
        .filter(it -> it.contains(uuid))
        .findFirst()
        .or(() -> pool(uuid).map(RbdNamespaceListing::empty));
  }

  /// The pools of the model: the namespaces, then the other pools that hold data of their images.
  List<RbdNamespace> pools() {
    var ofImages =
        listings.stream()
            .flatMap(listing -> listing.all().stream())
            .map(item -> item.image().dataPool())
            .filter(Objects::nonNull);
    return Stream.concat(
            listings.stream().map(RbdNamespaceListing::namespace),
            Stream.concat(defaultDataPools.values().stream(), ofImages)
                .distinct()
                .map(map::defaultNamespace))
        .distinct()
        .toList();
  }

  Optional<RbdNamespace> pool(String uuid) {
    return pools().stream().filter(it -> it.uuid().equals(uuid)).findFirst();
  }

  /// Returns the pool that stores a volume's data. A namespace has no space of its own.
  RbdNamespace dataPool(RbdVolume item) {
    return map.defaultNamespace(
        Objects.requireNonNullElse(item.image().dataPool(), item.namespace().pool()));
  }

  /// The uuid of `dataPool`, unless that is the namespace itself.
  private static @Nullable String unlessOwn(RbdNamespace dataPool, RbdNamespace own) {
    return dataPool.equals(own) ? null : dataPool.uuid();
  }

  Inventory inventory(String system, CephClient client) {
    var uuids = new HashMap<String, String>();
    listings.forEach(listing ->
        listing
            .all()
            .forEach(item -> uuids.put(listing.namespace().spec(item.path()), item.uuid())));
    var pools = pools();
    var sharing = sharing(pools);
    var identity = client.settings().connectionOptions();
    return new Inventory(
        system,
        takenAt,
        pools.stream().map(pool -> pool(pool, sharing, client)).toList(),
        listings.stream()
            .flatMap(listing -> listing.volumes().stream())
            .map(item -> volume(item, uuids, identity))
            .toList(),
        List.of(),
        Stream.concat(warnings.stream(), listings.stream().flatMap(it -> it.warnings().stream()))
            .toList());
  }

  /// Pools share OSDs, so their free space adds up only if all are limited by quotas.
  private PoolTraits.SpaceSharing sharing(List<RbdNamespace> pools) {
    return pools.stream()
            .map(RbdNamespace::pool)
            .allMatch(pool -> stats.usage(pool).sizeBytes() == pool.quotaBytes())
        ? PoolTraits.SpaceSharing.NOTHING
        : PoolTraits.SpaceSharing.FREE_SPACE;
  }

  private Pool pool(RbdNamespace namespace, PoolTraits.SpaceSharing sharing, CephClient client) {
    var pool = namespace.pool();
    var remedies =
        new PoolRemedies(
            Map.of(),
            "Ceph repairs itself automatically; its health status shows what is blocking"
                + " recovery.",
            Remedy.inspect(client.displayCommand("ceph", "health", "detail")),
            pool.quotaBytes() == 0
                ? Remedy.manual("Add an OSD to the cluster.")
                : RemedyAction.RUN_PROGRAM
                    .of(
                        client.displayCommand(
                            "ceph", "osd", "pool", "set-quota", pool.name(), "max_bytes", "SIZE"))
                    .withInstruction("Add an OSD, or raise the quota: {command}"));
    var capabilities =
        EnumSet.of(StorageCapability.THIN_SNAPSHOT, StorageCapability.CROSS_POOL_SNAPSHOTS);
    if (pool.quotaBytes() > 0 && namespace.name().isEmpty()) {
      capabilities.add(StorageCapability.EXTEND_DATA);
    }
    return new Pool(
        namespace.uuid(),
        namespace.spec(),
        new PoolTraits(
            !namespace.name().isEmpty()
                ? "RBD namespace"
                : client.settings().manages(pool) ? "RBD pool" : "RBD data pool",
            true,
            true,
            null,
            false,
            null,
            SnapshotNamingRules.DEFAULT,
            remedies,
            PropertyTable.supportedBy(Property.SystemKind.CEPH),
            unlessOwn(
                map.defaultNamespace(defaultDataPools.getOrDefault(pool.id(), pool)), namespace),
            namespace.name().isEmpty() ? sharing : PoolTraits.SpaceSharing.ALL_SPACE),
        null,
        stats.usage(pool),
        null,
        UNIT_BYTES,
        map.epoch(),
        null,
        new TreeSet<>(),
        stats.health(pool),
        capabilities);
  }

  /// @param uuids by specs
  /// @param identity the options by which a client finds the cluster and its key
  private Volume volume(
      RbdVolume item, Map<String, String> uuids, SortedMap<String, String> identity) {
    var namespace = item.namespace();
    var mapping = RbdDeviceMapping.of(item, mappings).orElse(null);
    var tags = item.tags();
    tags.addAll(
        headerTags.getOrDefault(namespace.uuid(), Map.of()).getOrDefault(item.key(), Set.of()));
    var from = item.isSnapshot() ? namespace.spec(item.image().name()) : item.image().parent();
    var createdAt =
        VolumeTags.createdIn(tags)
            .or(() -> Optional.ofNullable(item.label().createdAt()))
            .or(() ->
                Optional.ofNullable(
                    times.getOrDefault(namespace.uuid(), Map.of()).get(item.key())));
    return new Volume(
        item.uuid(),
        item.name(),
        namespace.uuid(),
        item.isSnapshot() ? Volume.Kind.THIN_SNAPSHOT : Volume.Kind.THIN,
        item.sizeBytes(),
        mapping == null ? null : mapping.device(),
        written(item).isEmpty() ? null : usage(item),
        VolumeTags.originIn(tags).orElse(uuids.get(from)),
        createdAt.orElse(null),
        tags,
        true,
        mapping != null || (!item.isSnapshot() && item.image().locked()),
        item.isSnapshot(),
        mapping == null ? null : mapping.fileSystem(),
        HealthStatus.ok(),
        capabilities(item),
        RaidLayout.LINEAR,
        Volume.Attributes.NONE
            .with()
            .address(
                VolumeTags.isInTrash(tags) || !item.isAddressable() ? null : item.address(identity))
            .exclusiveBytes(item.isSnapshot() ? null : written(item).orElse(null))
            .dataPool(unlessOwn(dataPool(item), namespace))
            .sequence(item.snapshot() == null ? null : item.snapshot().id())
            .build());
  }

  /// Returns the bytes written since the previous snapshot.
  Optional<Long> written(RbdVolume item) {
    return Optional.ofNullable(
        written.getOrDefault(item.namespace().uuid(), Map.of()).get(item.key()));
  }

  /// Returns the bytes written for each older snapshot, oldest first, and for the item itself.
  List<Long> writtenUpTo(RbdVolume item) {
    var sizes = written.getOrDefault(item.namespace().uuid(), Map.of());
    long last = item.snapshot() == null ? Long.MAX_VALUE : item.snapshot().id();
    var older =
        item.image().snapshots().stream()
            .filter(it -> it.id() < last)
            .map(it -> RbdVolume.key(item.image(), it));
    return Stream.concat(older, Stream.of(item.key()))
        .map(key -> sizes.getOrDefault(key, 0L))
        .toList();
  }

  /// Returns the usage of a volume and its older snapshots. Rewritten objects count each time.
  private SpaceUsage usage(RbdVolume item) {
    long all = writtenUpTo(item).stream().mapToLong(Long::longValue).sum();
    return new SpaceUsage(item.sizeBytes(), Math.min(item.sizeBytes(), all));
  }

  private static Set<StorageCapability> capabilities(RbdVolume item) {
    var capabilities = EnumSet.noneOf(StorageCapability.class);
    if (item.isRemovable()) {
      capabilities.add(StorageCapability.TRASH);
    }
    if (item.image().inRbdTrash()) {
      return capabilities;
    }
    capabilities.add(StorageCapability.CLONE);
    if (!item.isSnapshot()) {
      capabilities.addAll(
          List.of(
              StorageCapability.THIN_SNAPSHOT,
              StorageCapability.EXTEND_ONLINE,
              StorageCapability.SHRINK,
              StorageCapability.TRIM));
    } else if (VolumeTags.copySourceIn(item.label().tags()).isEmpty()) {
      capabilities.add(StorageCapability.ROLL_BACK);
    }
    return capabilities;
  }
}
