package io.lumeo.cluster.store;

import java.io.IOException;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;

/// The data blocks that a replay of the log could still write or read. Each is noted with the
/// number of a batch, and forgotten when a checkpoint has passed that. Thread-safe.
final class RecentBlocks {
  /// How many blocks are punched under one hold of the lock.
  private static final int PUNCH_STEP_BLOCKS = 64;

  private final StoreFile data;
  private final long blockBytes;

  /// Fair, so that writers get between two steps of punching.
  private final ReentrantLock punching = new ReentrantLock(true);

  /// Taken or freed. A crash may bring their last owner back, or replay its writes.
  private final Map<Long, Long> changedHands = new HashMap<>();

  /// What copy records read.
  private final Map<Long, Long> origins = new HashMap<>();

  /// Free in the pool, and still holding space of the file system.
  private final BitSet unpunched = new BitSet();

  RecentBlocks(StoreFile data, long blockBytes) {
    this.data = data;
    this.blockBytes = blockBytes;
  }

  /// Notes that a free block is taken. Returns whether it may be written past the log.
  boolean take(long block, long batch) {
    punching.lock();
    try {
      synchronized (this) {
        unpunched.clear((int) block);
        return changedHands.put(block, batch) == null;
      }
    } finally {
      punching.unlock();
    }
  }

  synchronized void free(long begin, long end, long batch) {
    unpunched.set((int) begin, (int) end);
    for (long block = begin; block < end; block++) {
      changedHands.put(block, batch);
    }
  }

  synchronized void noteOrigin(long block, long batch) {
    origins.put(block, batch);
  }

  synchronized boolean hasOriginAmong(Collection<Long> blocks) {
    return !origins.isEmpty() && blocks.stream().anyMatch(origins::containsKey);
  }

  /// Also those that are being punched.
  synchronized boolean hasUnpunched() {
    return !unpunched.isEmpty() || punching.isLocked();
  }

  /// The log holds nothing of `batch` and those before it any more.
  synchronized void forgetUpTo(long batch) {
    changedHands.values().removeIf(noted -> noted <= batch);
    origins.values().removeIf(noted -> noted <= batch);
  }

  /// Gives the file system the space of free blocks that no replay can touch.
  void punch() throws IOException {
    for (int at = 0; at >= 0; ) {
      punching.lock();
      try {
        at = punchNextRun(at);
      } finally {
        punching.unlock();
      }
    }
  }

  /// Returns where to go on, or -1.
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
          && !changedHands.containsKey((long) end)) {
        end++;
      }
      unpunched.clear(begin, end);
    }
    data.punch(begin * blockBytes, (end - begin) * blockBytes);
    return Math.max(end, begin + 1);
  }
}
