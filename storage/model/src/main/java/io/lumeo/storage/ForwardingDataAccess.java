package io.lumeo.storage;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.ForwardingStorageSystem.Router;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Passes every call on to [StorageSystem#data] of another system. A decorator overrides the calls
/// that it changes.
public class ForwardingDataAccess implements VolumeDataAccess {
  private final Router router;

  /// Forwards to one system.
  public ForwardingDataAccess(StorageSystem system) {
    this(Router.to(system));
  }

  /// Forwards to the system that `router` chooses for each call.
  public ForwardingDataAccess(Router router) {
    this.router = router;
  }

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageException {
    return router.forward(target -> target.data().delta(snapshot, base));
  }

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base, long begin, int limit)
      throws StorageException {
    return router.forward(target -> target.data().delta(snapshot, base, begin, limit));
  }

  @Override
  public int sectorBytes(String pool) throws StorageException {
    return router.forward(target -> target.data().sectorBytes(pool));
  }

  @Override
  public Optional<String> recordedDigest(String volume, List<VolumeRange> ranges)
      throws StorageException {
    return router.forward(target -> target.data().recordedDigest(volume, ranges));
  }

  @Override
  public List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageException {
    return router.forward(target -> target.data().unmodifiedExtents(snapshot));
  }

  @Override
  public boolean wasWritten(String snapshot) throws StorageException {
    return router.forward(target -> target.data().wasWritten(snapshot));
  }

  @Override
  public VolumeRangeChannel open(String volume, List<VolumeRange> parts, boolean writable)
      throws StorageException {
    return router.forward(target -> target.data().open(volume, parts, writable));
  }

  @Override
  public SnapshotInspectionReport inspect(
      SnapshotInspectionRequest request, ProgressMonitor progress) throws StorageException {
    return router.forward(target -> target.data().inspect(request, progress));
  }
}
