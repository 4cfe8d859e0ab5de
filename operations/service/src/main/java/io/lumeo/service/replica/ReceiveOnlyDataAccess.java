package io.lumeo.service.replica;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.ForwardingRangeChannel;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The data access of a [ReceiveOnlyStorageSystem]: the sender can compare its own copies and write
/// an incomplete one, but read none. It must not extend a forwarding class, so that a new method is
/// denied until it is allowed here.
///
/// @param system the unrestricted pool
/// @param guard decides which volumes are the sender's
record ReceiveOnlyDataAccess(StorageSystem system, ReceiveOnlyStorageSystem guard)
    implements VolumeDataAccess {
  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageException {
    return delta(snapshot, base, 0, Integer.MAX_VALUE);
  }

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base, long begin, int limit)
      throws StorageException {
    return system
        .data()
        .delta(
            guard.own(snapshot).uuid(), base == null ? null : guard.own(base).uuid(), begin, limit);
  }

  @Override
  public Optional<String> recordedDigest(String volume, List<VolumeRange> ranges)
      throws StorageException {
    return system.data().recordedDigest(guard.own(volume).uuid(), ranges);
  }

  @Override
  public List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageException {
    return system.data().unmodifiedExtents(guard.own(snapshot).uuid());
  }

  /// The driver lets only an incomplete copy be written. Everything is done in whole sectors: the
  /// checksum of a few unknown bytes would reveal them.
  @Override
  public VolumeRangeChannel open(String volume, List<VolumeRange> extents, boolean writable)
      throws StorageException {
    long end = 0;
    for (var extent : extents) {
      guard.require(
          extent.offset() >= end && isWholeSectors(extent.offset(), extent.lengthBytes()));
      end = extent.end();
    }
    var channel = system.data().open(guard.own(volume).uuid(), extents, writable);
    return new ForwardingRangeChannel(channel.sizeBytes()) {
      @Override
      public ByteBuffer read(long position, int lengthBytes) throws StorageException {
        throw guard.denied();
      }

      @Override
      public void write(long position, ByteBuffer bytes) throws StorageException {
        guard.require(writable && isWholeSectors(position, bytes.remaining()));
        super.write(position, bytes);
      }

      @Override
      public void zero() throws StorageException {
        guard.require(writable);
        super.zero();
      }

      @Override
      public void close() throws StorageException {
        channel.close();
      }

      @Override
      protected <T> T forward(ChannelCall<T> call) throws StorageException {
        return call.apply(channel);
      }
    };
  }

  private static boolean isWholeSectors(long offset, long lengthBytes) {
    return offset % UnitFormat.SECTOR_BYTES == 0 && lengthBytes % UnitFormat.SECTOR_BYTES == 0;
  }

  @Override
  public SnapshotInspectionReport inspect(
      SnapshotInspectionRequest request, ProgressMonitor progress) throws StorageException {
    throw guard.denied();
  }
}
