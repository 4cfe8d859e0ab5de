package io.lumeo.cluster.driver;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.BlockDeviceRangeChannel;
import io.lumeo.storage.content.CloneBasedInspector;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The changed ranges and the content of a cluster's volumes, by UUID. It checks each request, and
/// [ClusterVolumeDataAccessor] performs it. Thread-safe.
final class ClusterDataAccess implements VolumeDataAccess {
  private final MasterConnection masters;
  private final ClusterVolumeDataAccessor content;
  private final Supplier<CloneBasedInspector> inspections;
  private final boolean canInspect;

  ClusterDataAccess(
      MasterConnection masters,
      ClusterVolumeDataAccessor content,
      Supplier<CloneBasedInspector> inspections,
      boolean canInspect) {
    this.masters = masters;
    this.content = content;
    this.inspections = inspections;
    this.canInspect = canInspect;
  }

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageException {
    return content.delta(volume(snapshot), base == null ? null : volume(base));
  }

  /// No client can write to a snapshot of a cluster.
  @Override
  public List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageException {
    var found = volume(snapshot);
    return found.snapshot() ? List.of(new VolumeRange(0, found.sizeBytes())) : List.of();
  }

  @Override
  public VolumeRangeChannel open(String volume, List<VolumeRange> parts, boolean writable)
      throws StorageException {
    var found = volume(volume);
    BlockDeviceRangeChannel.checkAccess(found.name(), found.tags(), writable);
    return content.open(found, parts);
  }

  @Override
  public SnapshotInspectionReport inspect(
      SnapshotInspectionRequest request, ProgressMonitor progress) throws StorageException {
    if (!canInspect) {
      throw new StorageException.Unsupported(
          "no host is available to inspect the volumes of this pool",
          RemedyAction.MOUNT_VOLUME
              .of()
              .withInstruction("mount the snapshot with '{command}' and inspect it manually"));
    }
    return inspections.get().inspect(request, progress);
  }

  private VolumeInfo volume(String uuid) throws StorageException {
    VolumeLookup live = masters::find;
    return live.get(uuid);
  }
}
