package io.lumeo.service.remote;

import static io.lumeo.service.remote.PoolSession.LONG_TIMEOUT;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.service.client.RemoteDriverMessages.RecordedDigest;
import io.lumeo.service.client.RemoteDriverMessages.UnmodifiedExtents;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.ChangedExtent;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The changed ranges and the content of the volumes of a pool on another machine.
///
/// @param name the caller's name for the system
record SshPoolDataAccess(String name, RemotePoolConnector connector) implements VolumeDataAccess {
  private static final int DELTA_PAGE_EXTENTS = 100_000;

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageException {
    return delta(snapshot, base, 0, Integer.MAX_VALUE);
  }

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base, long begin, int limit)
      throws StorageException {
    var all = new ArrayList<ChangedExtent>();
    for (long after = begin; ; after = all.getLast().end()) {
      int wanted = Math.min(DELTA_PAGE_EXTENTS, limit - all.size());
      var page =
          ChangedExtent.of(
              work(new PoolRequest.ReadDelta(snapshot, base, after, wanted), SnapshotDelta.class));
      all.addAll(page);
      if (page.size() < wanted || all.size() >= limit) {
        return ChangedExtent.delta(all);
      }
    }
  }

  @Override
  public Optional<String> recordedDigest(String volume, List<VolumeRange> ranges)
      throws StorageException {
    var request = new PoolRequest.ReadRecordedDigest(volume, ranges);
    return Optional.ofNullable(work(request, RecordedDigest.class).digest());
  }

  @Override
  public List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageException {
    return work(new PoolRequest.ReadUnmodified(snapshot), UnmodifiedExtents.class).extents();
  }

  @Override
  public VolumeRangeChannel open(String volume, List<VolumeRange> extents, boolean writable)
      throws StorageException {
    return RemoteRangeChannel.open(connector, volume, extents, writable);
  }

  @Override
  public SnapshotInspectionReport inspect(
      SnapshotInspectionRequest request, ProgressMonitor progress) throws StorageException {
    if (request.downloadTo() != null) {
      throw new StorageException.Unsupported(
          "cannot download a file from %s, which is on another machine; restore it there"
              .formatted(name));
    }
    return work(new PoolRequest.Inspect(request), SnapshotInspectionReport.class);
  }

  private <T> T work(PoolRequest request, Class<T> resultType) throws StorageException {
    return connector.call(request, resultType, LONG_TIMEOUT);
  }
}
