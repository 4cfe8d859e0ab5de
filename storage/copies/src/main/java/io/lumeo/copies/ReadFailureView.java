package io.lumeo.copies;

import io.lumeo.block.StorageException;
import io.lumeo.storage.ForwardingDataAccess;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.ForwardingRangeChannel;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.util.List;

/// A storage system that notices when a read fails, so that a transfer can report the damage that
/// the pool has found instead of the error of its transport. Thread-safe.
final class ReadFailureView extends ForwardingStorageSystem {
  private volatile boolean hasFailed;

  private ReadFailureView(StorageSystem system) {
    super(system);
  }

  /// Runs a backup or a copy from a pool that verifies its own reads.
  ///
  /// @throws StorageException.Damaged if it stops at a damaged range of the snapshot
  static <T> T transfer(StorageSystem system, Volume snapshot, Operation<T> transfer)
      throws StorageException {
    var view = new ReadFailureView(system);
    try {
      return transfer.apply(view);
    } catch (StorageException.CommandFailed | StorageException.Unavailable failure) {
      throw view.hasFailed ? SnapshotDamage.explain(system, snapshot, failure) : failure;
    }
  }

  @Override
  public VolumeDataAccess data() {
    return new ForwardingDataAccess(system) {
      @Override
      public VolumeRangeChannel open(String volume, List<VolumeRange> ranges, boolean writable)
          throws StorageException {
        var channel = super.open(volume, ranges, writable);
        return new ForwardingRangeChannel(channel.sizeBytes()) {
          @Override
          protected <T> T forward(ChannelCall<T> call) throws StorageException {
            try {
              return call.apply(channel);
            } catch (StorageException failure) {
              hasFailed = true;
              throw failure;
            }
          }

          @Override
          public boolean allowsConcurrentReads() {
            return channel.allowsConcurrentReads();
          }

          @Override
          public void close() throws StorageException {
            channel.close();
          }
        };
      }
    };
  }
}
