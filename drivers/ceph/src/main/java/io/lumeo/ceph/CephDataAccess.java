package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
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

/// The changed ranges and the content of RBD images and snapshots. Thread-safe.
final class CephDataAccess implements VolumeDataAccess {
  private final CephClient client;
  private final RbdImageLocationCache locations;
  private final CephScanner scanner;
  private final RbdDiffCalculator diffs;
  private final RbdDiffStreamCache streams;
  private final Supplier<CloneBasedInspector> inspections;

  CephDataAccess(
      CephClient client,
      RbdImageLocationCache locations,
      CephScanner scanner,
      RbdDiffCalculator diffs,
      RbdDiffStreamCache streams,
      Supplier<CloneBasedInspector> inspections) {
    this.client = client;
    this.locations = locations;
    this.scanner = scanner;
    this.diffs = diffs;
    this.streams = streams;
    this.inspections = inspections;
  }

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageException {
    var listings =
        locations.read(
            scanner.recentMap(), base == null ? List.of(snapshot) : List.of(snapshot, base));
    var newer = listings.getFirst().get(snapshot);
    var older = base == null ? null : listings.getLast().get(base);
    var delta = diffs.delta(newer, older);
    streams.recordDelta(newer, RbdDiffCalculator.range(newer, older), delta);
    return delta;
  }

  /// No client can write to an RBD snapshot.
  @Override
  public List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageException {
    var found = scanner.item(snapshot);
    return found.isSnapshot() ? List.of(new VolumeRange(0, found.sizeBytes())) : List.of();
  }

  @Override
  public VolumeRangeChannel open(String volume, List<VolumeRange> parts, boolean writable)
      throws StorageException {
    var item = scanner.item(volume);
    BlockDeviceRangeChannel.checkAccess(item.name(), item.tags(), writable);
    return new RbdExtentChannel(client, streams, item, parts, writable);
  }

  @Override
  public SnapshotInspectionReport inspect(
      SnapshotInspectionRequest request, ProgressMonitor progress) throws StorageException {
    return inspections.get().inspect(request, progress);
  }
}
