package io.lumeo.thin;

import io.lumeo.block.StorageException;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Manages a pool's free space: queues writers when the pool is full, raises low-water events and
/// triggers auto-extension.
///
/// A write that finds no free data block waits up to the configured timeout. When it expires, all
/// waiting writes fail, and later writes fail immediately until space is available.
final class SpaceQueue {
  /// The maximum number of extra commits when other threads consume the freed space. Each retry
  /// means that another thread made progress, so more than one or two are rare.
  static final int MOST_COMMITS = 16;

  private static final long SPACE_FOUND = -1;
  private static final long COMMIT_FIRST = -2;
  private static final long GROW_FIRST = -3;

  private final PoolState pool;
  private final PoolClock clock;
  private final GrowthByItself growth;

  // All guarded by the metadata lock.

  /// The number of batches of freed blocks that are being discarded and will soon be reusable.
  private int punching;

  /// Whether a thread is extending the data device. Only one may do so at a time.
  private boolean growing;

  private boolean waitingRefused;

  /// The no-space timer, while a writer is waiting.
  private PoolClock.@Nullable Scheduled timeout;

  /// Identifies the current wait, so that a timer canceled too late cannot end the next one.
  private long waits;

  private boolean dataLowRaised;
  private boolean metadataLowRaised;

  /// Extends the data device. Called with no locks held, by one thread at a time.
  @FunctionalInterface
  interface Growth {
    void growTo(long newBytes) throws IOException;
  }

  SpaceQueue(PoolState pool, PoolClock clock, Growth growth) {
    this.pool = pool;
    this.clock = clock;
    this.growth = new GrowthByItself(pool, clock, growth);
  }

  /// A writer that waits for space.
  @FunctionalInterface
  interface Writer {
    void requireOpen() throws StorageException;
  }

  /// Commits, so that freed blocks become reusable.
  @FunctionalInterface
  interface Commit {
    void run() throws IOException;
  }

  /// Waits until space is available. It commits to release freed blocks, extends the data device if
  /// allowed, and fails if waiting cannot help. The caller must hold no locks.
  ///
  /// @param writer checked before each wait; throws to abort the write
  void await(Writer writer, Commit commit) throws IOException {
    commit.run();
    int commitsLeft = MOST_COMMITS;
    for (long seen = look(commitsLeft); seen != SPACE_FOUND; seen = look(commitsLeft)) {
      if (seen == COMMIT_FIRST) {
        commitsLeft--;
        commit.run();
        continue;
      }
      if (seen == GROW_FIRST) {
        growByItself();
        continue;
      }
      // Notify listeners while the pool is still out of space.
      pool.events.deliver();
      // Checked after reading the change counter: a later close increments it again.
      writer.requireOpen();
      pool.awaitChange(seen);
    }
  }

  /// Returns [#SPACE_FOUND]; [#COMMIT_FIRST] if blocks were freed since the last commit;
  /// [#GROW_FIRST] if the caller must extend the data device; or else the change counter to wait
  /// on.
  private long look(int commitsLeft) throws IOException {
    pool.lock();
    try {
      pool.requireWritable();
      var metadata = pool.metadata();
      if (!metadata.hasRoom(metadata.roomForAChange())) {
        if (commitsLeft > 0 && metadata.hasUnreleasedBlocks()) {
          return COMMIT_FIRST;
        }
        checkLowWater();
        pool.setMode(PoolMode.OUT_OF_METADATA_SPACE, "no metadata block is free");
        throw outOfMetadataSpace();
      }
      if (metadata.allocatableDataBlocks() == 0 && (punching > 0 || growing)) {
        return pool.changes();
      }
      if (metadata.allocatableDataBlocks() == 0
          && commitsLeft > 0
          && metadata.hasUnreleasedDataBlocks()) {
        return COMMIT_FIRST;
      }
      if (metadata.allocatableDataBlocks() > 0) {
        if (pool.mode() != PoolMode.WRITE) {
          resume("blocks are free again");
        }
        return SPACE_FOUND;
      }
      if (growth.isDue()) {
        growing = true;
        return GROW_FIRST;
      }
      pool.setMode(PoolMode.OUT_OF_DATA_SPACE, "no data block is free");
      if (errorIfNoSpace()) {
        throw new StorageException.OutOfSpace(
            "the pool has no free data block",
            RemedyAction.EXTEND_POOL_DATA
                .of("", "+SIZE")
                .withInstruction("extend it with '{command}' or delete unneeded volumes"));
      }
      startTimeout();
      return pool.changes();
    } finally {
      pool.unlock();
    }
  }

  static StorageException outOfMetadataSpace() {
    return new StorageException.OutOfSpace(
        "the pool does not have enough free metadata blocks for this operation",
        RemedyAction.EXTEND_POOL_METADATA
            .of("", "+SIZE")
            .withInstruction("extend its metadata with '{command}'"));
  }

  /// Returns whether writes that need space fail immediately: by configuration, or after a timeout.
  boolean errorIfNoSpace() {
    return pool.options().errorIfNoSpace() || waitingRefused;
  }

  private void startTimeout() {
    var wait = pool.options().noSpaceTimeout();
    if (timeout == null && wait.isPositive()) {
      long begun = ++waits;
      timeout = clock.schedule(wait, () -> timeOut(begun));
    }
  }

  private void timeOut(long begun) {
    pool.lock();
    try {
      if (timeout == null || begun != waits) {
        return; // space became available while the timer was firing
      }
      switch (pool.mode()) {
        // Writers keep waiting for data space after another has run out of metadata space.
        case OUT_OF_DATA_SPACE, OUT_OF_METADATA_SPACE -> refuse();
        // No writer is waiting.
        case WRITE, READ_ONLY, FAIL -> {}
      }
    } finally {
      pool.unlock();
    }
  }

  /// Fails waiting writers, now and until space is available.
  void refuse() {
    pool.lock();
    try {
      waitingRefused = true;
      endTimeout();
      pool.noteChange();
    } finally {
      pool.unlock();
    }
  }

  // Events that add space; all under the metadata lock

  void dataGrown() {
    growth.forgetFailure();
    resumeIfDataIsFree("the data device was extended");
  }

  void metadataGrown() {
    resumeIfMetadataIsFree("the metadata device was extended");
  }

  /// Called when the blocks freed by a durable transaction become reusable.
  void released() {
    resumeIfDataIsFree("data blocks were freed");
    resumeIfMetadataIsFree("metadata blocks were freed");
    checkLowWater();
    pool.noteChange();
  }

  private void resumeIfDataIsFree(String reason) {
    if (pool.mode() == PoolMode.OUT_OF_DATA_SPACE && pool.metadata().allocatableDataBlocks() > 0) {
      resume(reason);
    }
  }

  private void resumeIfMetadataIsFree(String reason) {
    var metadata = pool.metadata();
    if (pool.mode() == PoolMode.OUT_OF_METADATA_SPACE
        && metadata.hasRoom(metadata.roomForAChange())) {
      resume(reason);
    }
  }

  private void resume(String reason) {
    pool.setMode(PoolMode.WRITE, reason);
    waitingRefused = false;
    endTimeout();
    pool.noteChange();
  }

  private void endTimeout() {
    if (timeout != null) {
      timeout.cancel();
      timeout = null;
    }
  }

  /// Records that a batch of freed blocks is being discarded and will then be reusable.
  void beginPunching() {
    punching++;
  }

  void endPunching() {
    punching--;
  }

  /// Waits for running discards and extensions, so that the data device can be closed. Call without
  /// the lock.
  void awaitDataDevice() {
    pool.awaitUntil(() -> punching == 0 && !growing);
  }

  // Extension; does disk I/O, so it runs without the lock

  /// Acquires the exclusive right to extend the data device, until [#endGrowing].
  void beginGrowing() {
    pool.awaitUntil(() -> {
      boolean free = !growing;
      growing = true;
      return free;
    });
  }

  void endGrowing() {
    pool.lock();
    try {
      growing = false;
      pool.noteChange();
    } finally {
      pool.unlock();
    }
  }

  /// The caller must have set `extending`.
  private void growByItself() {
    try {
      growth.grow();
    } finally {
      endGrowing();
    }
  }

  /// Extends before space runs out, unless space has been freed or another extension is running.
  private void growByClock() {
    pool.lock();
    try {
      if (growing || pool.isClosed() || !isDataLow() || !growth.isDue()) {
        return;
      }
      growing = true;
    } finally {
      pool.unlock();
    }
    growByItself();
    pool.events.deliver();
  }

  private boolean isDataLow() {
    return pool.metadata().freeDataBlocks() <= pool.options().lowWaterBlocks();
  }

  // Low water

  /// Raises an event each time free space falls to a low-water mark.
  void checkLowWater() {
    var metadata = pool.metadata();
    long mark = pool.options().lowWaterBlocks();
    long free = metadata.freeDataBlocks();
    if (free > mark) {
      dataLowRaised = false;
    } else if (!dataLowRaised && mark > 0) {
      dataLowRaised = true;
      pool.events.add(new PoolEvent.DataLow(free, mark));
      if (growth.isDue()) {
        clock.schedule(Duration.ZERO, this::growByClock);
      }
    }
    long metadataMark = metadata.metadataLowWaterBlocks();
    long left = metadata.blocksLeftForChanges();
    if (left > metadataMark) {
      metadataLowRaised = false;
    } else if (!metadataLowRaised) {
      metadataLowRaised = true;
      pool.events.add(new PoolEvent.MetadataLow(left, metadataMark));
    }
  }
}
