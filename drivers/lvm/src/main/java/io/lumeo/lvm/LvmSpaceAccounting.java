package io.lumeo.lvm;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.lvm.inventory.LvmStateReader;
import io.lumeo.lvm.transfer.MetadataSnapshotManager;
import io.lumeo.lvm.transfer.SnapshotSpaceReader;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.SpaceAccounting;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/// Measures the space of LVM volumes and snapshots from the metadata of their thin pools.
/// Thread-safe.
final class LvmSpaceAccounting implements SpaceAccounting {
  private final HostCommandRunner host;
  private final LvmStateReader reader;
  private final MetadataSnapshotManager metadataSnapshots;

  LvmSpaceAccounting(LvmHostTracker tracker, MetadataSnapshotManager metadataSnapshots) {
    this.host = tracker.host();
    this.reader = tracker.reader();
    this.metadataSnapshots = metadataSnapshots;
  }

  @Override
  public List<ReclaimableSnapshotSpace> snapshotSpace(String pool) throws StorageException {
    return new SnapshotSpaceReader(host, metadataSnapshots).read(reader.readOutline(), pool);
  }

  @Override
  public Map<String, Long> freedBytes(Map<String, Set<String>> sets, ProgressMonitor progress)
      throws StorageException {
    return new SnapshotSpaceReader(host, metadataSnapshots)
        .freedBytes(reader.readOutline(), sets, progress);
  }

  @Override
  public Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
      throws StorageException {
    return freedBytes(volumes.stream().collect(Collectors.toMap(uuid -> uuid, Set::of)), progress);
  }
}
