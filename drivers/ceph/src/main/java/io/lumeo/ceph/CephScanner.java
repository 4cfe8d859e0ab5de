package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.ceph.report.CephClusterStats;
import io.lumeo.ceph.report.OsdMap;
import io.lumeo.storage.plan.Change;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Reads the images, pools and statistics of a Ceph cluster, and caches the results. Thread-safe.
final class CephScanner {
  /// The polling limit of usage samples and basic inventories. Starting `ceph` costs a third of a
  /// second of CPU time, and the manager's statistics are seconds old anyway.
  private static final Duration STATS_TTL = Duration.ofSeconds(30);

  private final CephClient client;
  private final CephStateReader reader;
  private final RbdImageLocationCache locations;
  private final RbdKeyDetector keys;
  private final InstantSource clock;

  /// The latest scan, used for previews.
  private volatile @Nullable CephInventory lastScan;

  private volatile @Nullable CachedStats lastPoll;

  private volatile @Nullable CachedOsdMap lastMap;

  record CachedStats(Instant takenAt, OsdMap map, CephClusterStats stats) {}

  private record CachedOsdMap(Instant takenAt, OsdMap map) {}

  CephScanner(
      CephClient client,
      CephStateReader reader,
      RbdImageLocationCache locations,
      RbdKeyDetector keys,
      InstantSource clock) {
    this.client = client;
    this.reader = reader;
    this.locations = locations;
    this.keys = keys;
    this.clock = clock;
  }

  Optional<CephInventory> lastScan() {
    return Optional.ofNullable(lastScan);
  }

  /// Makes the next scan or poll read the statistics again.
  void invalidateStats() {
    lastPoll = null;
  }

  CephInventory scan(boolean withSizes) throws StorageException {
    var now = clock.instant();
    var map = refreshMap();
    var poll = lastPoll;
    // A new pool, a full pool or a quota change refreshes the statistics immediately.
    if (withSizes
        || poll == null
        || isExpired(poll.takenAt())
        || !poll.map().pools().equals(map.pools())) {
      poll = new CachedStats(now, map, reader.stats());
      lastPoll = poll;
    }
    var scan =
        CephInventory.read(client, reader, locations, keys, now, map, poll.stats(), withSizes);
    lastScan = scan;
    return scan;
  }

  CephInventory cachedScan() throws StorageException {
    var scan = lastScan;
    return scan == null ? scan(false) : scan;
  }

  CachedStats poll() throws StorageException {
    var poll = lastPoll;
    var now = clock.instant();
    if (poll == null || isExpired(poll.takenAt())) {
      poll = new CachedStats(now, refreshMap(), reader.stats());
      lastPoll = poll;
    }
    return poll;
  }

  /// Reads the current state of a volume.
  RbdVolume item(String uuid) throws StorageException {
    return locations.read(recentMap(), List.of(uuid)).getFirst().get(uuid);
  }

  RbdImageUsageProbe probe() throws StorageException {
    return new RbdImageUsageProbe(reader, RbdDeviceMapping.read(client, recentMap().fsid()));
  }

  OsdMap recentMap() throws StorageException {
    var recent = lastMap;
    return recent == null || isExpired(recent.takenAt()) ? refreshMap() : recent.map();
  }

  OsdMap refreshMap() throws StorageException {
    var map = reader.osdMap();
    lastMap = new CachedOsdMap(clock.instant(), map);
    return map;
  }

  /// Uses the cached OSD map, unless a pool is full or the change concerns a quota.
  OsdMap mapFor(Change change) throws StorageException {
    var map = recentMap();
    boolean matters =
        change instanceof Change.ExtendPoolData
            || map.pools().stream().anyMatch(OsdMap.RadosPool::isFull);
    return matters ? refreshMap() : map;
  }

  private boolean isExpired(Instant takenAt) {
    return Duration.between(takenAt, clock.instant()).abs().compareTo(STATS_TTL) >= 0;
  }
}
