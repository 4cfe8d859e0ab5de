package io.lumeo.thin;

import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.persistentdata.TransactionManager;
import io.lumeo.thin.disk.PoolDisk;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.Superblock;
import java.io.Closeable;
import java.io.IOException;

/// Extends the data and metadata devices of an open pool. Thread-safe.
final class PoolExtender {
  private final PoolState state;
  private final FreeSpaceManager space;
  private final CommitCoordinator commits;
  private final MetadataUpdater updates;

  PoolExtender(
      PoolState state, FreeSpaceManager space, CommitCoordinator commits, MetadataUpdater updates) {
    this.state = state;
    this.space = space;
    this.commits = commits;
    this.updates = updates;
  }

  /// See [ThinPool#extendData].
  void extendData(long newBytes) throws IOException {
    space.beginExtension();
    try {
      growData(newBytes);
    } finally {
      space.endExtension();
      state.events.deliver();
    }
    commits.commit();
  }

  /// Extends the device first, without blocking other threads, and then the space map. A power
  /// failure in between only leaves the device larger than needed. Called with no locks held, by
  /// one thread at a time.
  void growData(long newBytes) throws IOException {
    long before = updates.underMetadataLock(PoolMetadata::dataBlocks) * state.dataBlockBytes;
    updates.retryWithCommits(commitsLeft -> canExtendData(newBytes, commitsLeft));
    long alignedBytes = newBytes / state.dataBlockBytes * state.dataBlockBytes;
    if (state.options().reserveSpace()) {
      PoolDisk.requireSpaceToReserve(state.data, alignedBytes);
    }
    if (state.data.sizeBytes() < alignedBytes) {
      state.data.extend(alignedBytes);
    }
    if (state.options().reserveSpace()) {
      reserveExtension(before, alignedBytes - before);
    }
    updates.retryWithCommits(commitsLeft -> tryExtendData(newBytes, commitsLeft));
  }

  /// Preallocates all or nothing of a range beyond the pool's last block.
  private void reserveExtension(long offset, long lengthBytes) throws IOException {
    try {
      state.data.allocate(offset, lengthBytes);
    } catch (IOException failure) {
      try (Closeable _ = () -> state.data.discard(offset, lengthBytes)) {
        throw failure;
      }
    }
  }

  /// Returns false if a commit may free the missing metadata space.
  private boolean canExtendData(long newBytes, int commitsLeft) throws IOException {
    long blocks = newBytes / state.dataBlockBytes;
    state.lock();
    try {
      state.requireWritable();
      long before = state.metadata().dataBlocks();
      if (blocks < before) {
        throw new StorageException.InvalidArgument(
            "cannot shrink the pool's data from %d to %d bytes; specify a larger size"
                .formatted(before * state.dataBlockBytes, newBytes));
      }
      return blocks == before
          || updates.hasMetadataSpace(now -> now.blocksToExtendData(blocks), commitsLeft);
    } finally {
      state.unlock();
    }
  }

  /// Returns false, with no effect, if a commit may free the missing metadata space.
  private boolean tryExtendData(long newBytes, int commitsLeft) throws IOException {
    long blocks = newBytes / state.dataBlockBytes;
    state.lock();
    try {
      if (!canExtendData(newBytes, commitsLeft)) {
        return false;
      }
      long before = state.metadata().dataBlocks();
      if (blocks > before) {
        updates.apply(now -> now.extendData(blocks));
        state.events.add(new PoolEvent.DataExtended(before, blocks));
        space.checkLowWater();
      }
      space.onDataExtended();
      return true;
    } finally {
      state.unlock();
    }
  }

  /// See [ThinPool#extendMetadata].
  void extendMetadata(long newBytes) throws IOException {
    space.beginExtension();
    try {
      growMetadata(newBytes);
    } finally {
      space.endExtension();
      state.events.deliver();
    }
    commits.commit();
  }

  /// Like [#growData], but preallocates the device, so that a full host disk cannot fail a commit.
  void growMetadata(long newBytes) throws IOException {
    state.requireWritable();
    long blocks = Math.min(newBytes / Superblock.BLOCK_BYTES, TransactionManager.MAX_BLOCKS);
    long target = blocks * Superblock.BLOCK_BYTES;
    var device = state.metadataDevice;
    long before = device.sizeBytes();
    try (Closeable _ = state.log::endMetadataWrite) {
      state.log.beginMetadataWrite();
      if (target > before) {
        device.extend(target);
        device.writeZeroes(before, target - before, WriteZeroesMode.KEEP_ALLOCATED);
      }
      // All of it: an earlier attempt may have extended the device and then run out of space.
      device.allocate(0, Math.max(0, target));
    }
    extendMetadataTo(blocks, newBytes);
  }

  private void extendMetadataTo(long blocks, long newBytes) throws IOException {
    state.lock();
    try {
      state.requireWritable();
      long from = state.metadata().metadataBlocks();
      if (blocks < from) {
        throw new StorageException.InvalidArgument(
            "cannot shrink the pool's metadata from %d to %d bytes; specify a larger size"
                .formatted(from * Superblock.BLOCK_BYTES, newBytes));
      }
      if (blocks > from) {

        updates.apply(now -> now.extendMetadata(blocks));
        state.events.add(new PoolEvent.MetadataExtended(from, blocks));
      }
      space.onMetadataExtended();
    } finally {
      state.unlock();
    }
  }
}
