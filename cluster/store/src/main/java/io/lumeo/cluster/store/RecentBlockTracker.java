package io.lumeo.cluster.store;

import io.lumeo.block.Invariant;
import java.io.IOException;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;

/// Tracks the data blocks that a log replay could still read or write. Each block is recorded with
/// a batch number and expires when a checkpoint passes that batch. Thread-safe.
final class RecentBlockTracker {
  /// How many blocks are punched under one hold of the lock.
  private static final int PUNCH_STEP_BLOCKS = 64;

  private final ExtentStoreFile data;
  private final long blockBytes;

  /// Fair, so that writers can run between punch steps.
  private final ReentrantLock punchLock = new ReentrantLock(true);

  /// Allocated or freed blocks. A crash may restore their previous owner or replay its writes.
  private final Map<Long, Long> reassigned = new HashMap<>();

  /// The source blocks of copy records.
  private final Map<Long, Long> origins = new HashMap<>();

  /// Free in the pool, and still holding space of the file system.
  private final BitSet unpunched = new BitSet();

  RecentBlockTracker(ExtentStoreFile data, long blockBytes) {
    this.data = data;
    this.blockBytes = blockBytes;
  }

  /// Records the allocation of a block. Returns whether writes to it may bypass the log.
  boolean markAllocated(long block, long batch) {
    punchLock.lock();
    try {
      synchronized (this) {
        unpunched.clear((int) block);
        return reassigned.put(block, batch) == null;
      }
    } finally {
      punchLock.unlock();
    }
  }

  synchronized void free(long begin, long end, long batch) {
    unpunched.set((int) begin, (int) end);
    for (long block = begin; block < end; block++) {
      reassigned.put(block, batch);
    }
  }

  /// Whether the block was allocated or freed by a batch that is still in the log.
  synchronized boolean isReassigned(long block) {
    return reassigned.containsKey(block);
  }

  synchronized boolean isReassignedIn(long block, long batch) {
    return reassigned.getOrDefault(block, 0L) == batch;
  }

  /// Runs `action` unless `batch` has allocated or freed the block. Neither can happen meanwhile.
  synchronized void unlessReassignedIn(long block, long batch, Runnable action) {
    if (!isReassignedIn(block, batch)) {
      action.run();
    }
  }

  synchronized void markOrigin(long block, long batch) {
    origins.put(block, batch);
  }

  synchronized boolean isOrigin(long block) {
    return origins.containsKey(block);
  }

  synchronized boolean hasOriginAmong(Collection<Long> blocks) {
    return !origins.isEmpty() && blocks.stream().anyMatch(origins::containsKey);
  }

  /// Includes blocks that are being punched.
  synchronized boolean hasUnpunched() {
    return !unpunched.isEmpty() || punchLock.isLocked();
  }

  /// Called when the log no longer contains `batch` or earlier batches.
  synchronized void expireUpTo(long batch) {
    reassigned.values().removeIf(recorded -> recorded <= batch);
    origins.values().removeIf(recorded -> recorded <= batch);
  }

  /// Deallocates the free blocks that no replay can touch.
  void punch() throws IOException {
    for (int at = 0; at >= 0; ) {
      punchLock.lock();
      try {
        at = punchNextRun(at);
      } finally {
        punchLock.unlock();
      }
    }
  }

  /// Returns the next block to examine, or -1.
  private int punchNextRun(int from) throws IOException {
    int begin;
    int end;
    synchronized (this) {
      begin = unpunched.nextSetBit(from);
      if (begin < 0) {
        return -1;
      }
      end = begin;
      while (end - begin < PUNCH_STEP_BLOCKS
          && unpunched.get(end)
          && !reassigned.containsKey((long) end)) {
        Invariant.check(!isOrigin(end), "no replay reads a block that is punched", end);
        end++;
      }
      unpunched.clear(begin, end);
    }
    data.punch(begin * blockBytes, (end - begin) * blockBytes);
    return Math.max(end, begin + 1);
  }
}
