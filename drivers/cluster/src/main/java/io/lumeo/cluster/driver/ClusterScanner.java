package io.lumeo.cluster.driver;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.storage.Inventory;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Reads a cluster's status and volumes from its masters, and remembers the last result.
/// Thread-safe.
final class ClusterScanner {
  /// Up to so many volumes, an inventory is one request to the masters.
  private static final int CHEAP_INVENTORY_LIMIT = 1000;

  private final String name;
  private final Path credentials;
  private final MasterConnection masters;
  private final InstantSource clock;

  /// The last inventory, for advice.
  private volatile @Nullable ClusterScan lastScan;

  private volatile boolean isCheap = true;

  ClusterScanner(String name, Path credentials, MasterConnection masters, InstantSource clock) {
    this.name = name;
    this.credentials = credentials;
    this.masters = masters;
    this.clock = clock;
  }

  /// @param volumes by UUID
  record ClusterScan(ClusterStatus status, Inventory inventory, Map<String, VolumeInfo> volumes) {
    VolumeLookup catalog() {
      return uuid -> Optional.ofNullable(volumes.get(uuid));
    }
  }

  Optional<ClusterScan> lastScan() {
    return Optional.ofNullable(lastScan);
  }

  /// Whether the last scan reached a leader and took one request.
  boolean isCheap() {
    return isCheap;
  }

  ClusterScan scan() throws StorageException {
    var isQuick = false;
    try {
      var status = masters.status();
      var volumes = masters.volumes(status.stale());
      var byUuid = new HashMap<String, VolumeInfo>();
      volumes.volumes().forEach(volume -> byUuid.put(volume.uuid(), volume));
      var floating = FailoverSocketLink.find(credentials, status.gateways()).orElse(null);
      var scan =
          new ClusterScan(
              status,
              new ClusterInventoryMapper(status, floating).of(name, volumes, clock.instant()),
              byUuid);
      lastScan = scan;
      isQuick = !status.stale() && byUuid.size() < CHEAP_INVENTORY_LIMIT;
      return scan;
    } finally {
      isCheap = isQuick;
    }
  }
}
