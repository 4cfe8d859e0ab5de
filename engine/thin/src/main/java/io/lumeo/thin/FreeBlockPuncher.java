package io.lumeo.thin;

import io.lumeo.block.StorageException;
import io.lumeo.thin.metadata.PoolMetadata;
import java.io.Closeable;
import java.io.IOException;
import java.util.BitSet;

/// Works on the free blocks of the data file while writes continue: returns their disk space, or
/// tries whether the disk has some. Thread-safe.
final class FreeBlockPuncher {
  /// The number of data blocks that are withheld from writers while they are punched.
  private static final int PUNCH_STEP_BLOCKS = 256;

  private final PoolState state;
  private final FreeSpaceManager space;
  private final DiskSpaceWaiter disk;
  private final DataBlockAllocator allocator;
  private final MetadataUpdater updates;

  FreeBlockPuncher(
      PoolState state,
      FreeSpaceManager space,
      DiskSpaceWaiter disk,
      DataBlockAllocator allocator,
      MetadataUpdater updates) {
    this.state = state;
    this.space = space;
    this.disk = disk;
    this.allocator = allocator;
    this.updates = updates;
  }

  /// See [ThinPool#punchFreeBlocks].
  void punchFreeBlocks(long allocatedBytes) throws IOException {
    long blocks = updates.underMetadataLock(PoolMetadata::dataBlocks);
    for (long begin = 0;
        begin < blocks
            && state
                .data
                .hostSpace()
                .filter(it -> it.allocatedBytes() > allocatedBytes)
                .isPresent();
        begin += PUNCH_STEP_BLOCKS) {
      punchFreeRange(begin, (int) Math.min(PUNCH_STEP_BLOCKS, blocks - begin));
    }
  }

  /// Reserves the blocks as a write does, so that neither a writer nor a commit refers to them.
  private void punchFreeRange(long begin, int count) throws IOException {
    var free = new BitSet(count);
    var owner =
        updates.underMetadataLock(now -> {
          state.requireWritable();
          space.beginPunching();
          return now;
        });
    try {
      withAllocatorPaused(_ -> {
        state.requireWritable();
        for (int i = 0; i < count; i++) {
          free.set(i, owner.tryReserveDataBlock(begin + i));
        }
        return free;
      });
      for (int from = free.nextSetBit(0); from >= 0; ) {
        int to = free.nextClearBit(from);
        state.punch(begin + from, begin + to);
        from = free.nextSetBit(to);
      }
    } finally {
      state.lock();
      try {
        free.stream().forEach(i -> owner.cancelReservation(begin + i));
        space.endPunching();
        state.signalChange();
      } finally {
        state.unlock();
      }
    }
  }

  /// Returns the disk space of a reserved block that will not be mapped.
  void punchUnused(long dataBlock) throws IOException {
    if (disk.isEnabled() && state.options().punchesFreedBlocks()) {
      try {
        state.punch(dataBlock, dataBlock + 1);
      } catch (StorageException.OutOfSpace _) {
        // Punching can need space too. The block keeps its own until it is used.
      }
    }
  }

  void writeTrialBlock() throws IOException {
    var owner = state.metadata();
    long block =
        withAllocatorPaused(now -> {
          state.requireWritable();
          long free = state.runOrAbort(now::reserveDataBlock);
          if (free >= 0) {
            space.beginPunching();
          }
          return free;
        });
    if (block < 0) {
      return;
    }
    try (Closeable _ = () -> punchUnused(block)) {
      if (!state.options().reserveSpace()) {
        state.data.allocate(block * state.dataBlockBytes, state.dataBlockBytes);
      }
      state.data.write(block * state.dataBlockBytes, ThinDevice.zeroes(0, state.dataBlockBytes));
    } finally {
      state.lock();
      try {
        owner.cancelReservation(block);
        space.endPunching();
        state.signalChange();
      } finally {
        state.unlock();
      }
    }
  }

  /// Runs a query that reserves data blocks.
  private <T> T withAllocatorPaused(MetadataUpdater.MetadataQuery<T> query) throws IOException {
    try (var _ = allocator.pause()) {
      return updates.underMetadataLock(query);
    }
  }
}
