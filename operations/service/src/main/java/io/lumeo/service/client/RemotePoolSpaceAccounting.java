package io.lumeo.service.client;

import static io.lumeo.service.client.PoolServerClient.SYSTEM;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.service.client.RemoteDriverMessages.UsageRequest;
import io.lumeo.service.client.RemoteDriverMessages.UsageView;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.SpaceAccounting;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/// Asks a running server to measure the space of its pool's volumes and snapshots.
record RemotePoolSpaceAccounting(StorageSystem system, PoolServerClient server)
    implements SpaceAccounting {
  /// The maximum number of UUIDs per usage request.
  private static final int USAGE_BATCH_SIZE = 2000;

  @Override
  public List<ReclaimableSnapshotSpace> snapshotSpace(String pool) throws StorageException {
    var snapshots =
        system.inventory().volumes().stream()
            .filter(volume -> volume.isSnapshot() && volume.pool().equals(pool))
            .map(Volume::uuid)
            .collect(Collectors.toSet());
    return exclusiveBytes(snapshots, ProgressMonitor.none()).entrySet().stream()
        .map(count ->
            new ReclaimableSnapshotSpace(count.getKey(), count.getValue(), count.getValue()))
        .toList();
  }

  @Override
  public Map<String, Long> freedBytes(Map<String, Set<String>> sets, ProgressMonitor progress)
      throws StorageException {
    var bytes = new HashMap<String, Long>();
    int largest = sets.values().stream().mapToInt(Set::size).max().orElse(1);
    int batchSize = Math.max(1, USAGE_BATCH_SIZE / (largest + 1));
    for (var batch : sets.entrySet().stream().gather(Gatherers.windowFixed(batchSize)).toList()) {
      var lists = new HashMap<String, List<String>>();
      batch.forEach(set -> lists.put(set.getKey(), List.copyOf(set.getValue())));
      var counted =
          server.postWithProgress(
              SYSTEM + "/usage",
              new UsageRequest(List.of(), lists),
              UsageView.class,
              "compute exclusive space",
              progress);
      bytes.putAll(Objects.requireNonNullElse(counted.freedBytes(), Map.of()));
    }
    return bytes;
  }

  @Override
  public Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
      throws StorageException {
    return freedBytes(volumes.stream().collect(Collectors.toMap(uuid -> uuid, Set::of)), progress);
  }
}
