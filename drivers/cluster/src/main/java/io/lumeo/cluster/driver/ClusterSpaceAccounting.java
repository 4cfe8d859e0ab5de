package io.lumeo.cluster.driver;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.SpaceAccounting;
import io.lumeo.storage.SpaceUsageExplanation;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/// Reports the space of a cluster's volumes and snapshots, which its masters measure. Thread-safe.
final class ClusterSpaceAccounting implements SpaceAccounting {
  private final MasterConnection masters;

  ClusterSpaceAccounting(MasterConnection masters) {
    this.masters = masters;
  }

  @Override
  public List<ReclaimableSnapshotSpace> snapshotSpace(String pool) throws StorageException {
    return spaces(masters.volumes(false).volumes());
  }

  static List<ReclaimableSnapshotSpace> spaces(Collection<VolumeInfo> volumes) {
    return volumes.stream()
        .filter(volume -> volume.snapshot() && volume.uniqueBytes() >= 0)
        .map(volume ->
            new ReclaimableSnapshotSpace(volume.uuid(), volume.uniqueBytes(), volume.uniqueBytes()))
        .toList();
  }

  /// Measures only single snapshots. The masters know how many blocks an extent shares with its
  /// children, but not how many of those reach its grandchildren.
  @Override
  public Map<String, Long> freedBytes(Map<String, Set<String>> sets, ProgressMonitor progress)
      throws StorageException {
    var bytes = new HashMap<String, Long>();
    for (var set : sets.entrySet()) {
      var uuid = set.getValue().iterator().next();
      if (set.getValue().size() == 1 && masters.find(uuid).isPresent()) {
        var space = masters.call("explain a snapshot", new ClusterAdminRequest.ExplainSpace(uuid));
        bytes.put(set.getKey(), Math.max(0, -space.deletion().eventualBytes()));
      }
    }
    return bytes;
  }

  @Override
  public Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
      throws StorageException {
    masters.call("scan the cluster's space usage", new ClusterAdminRequest.ScanSpace());
    return masters.volumes(false).volumes().stream()
        .filter(volume -> volumes.contains(volume.uuid()) && volume.uniqueBytes() >= 0)
        .collect(Collectors.toMap(VolumeInfo::uuid, VolumeInfo::uniqueBytes));
  }

  @Override
  public SpaceUsageExplanation explain(String volume) throws StorageException {
    masters.call("scan the cluster's space usage", new ClusterAdminRequest.ScanSpace());
    var explanation =
        masters.call("explain a volume", new ClusterAdminRequest.ExplainSpace(volume));
    return SpaceExplanationMapper.of(explanation, masters.status().geometry());
  }
}
