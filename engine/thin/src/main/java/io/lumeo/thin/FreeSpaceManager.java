package io.lumeo.thin;

import io.lumeo.block.StorageException;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Manages a pool's free space: queues writers when the pool is full, raises low-water events and
/// triggers auto-extension.
///
/// A write that finds no free data or metadata block waits for one. If the pool has a timeout and
/// that expires, all waiting writes fail, and later writes fail immediately until space is
/// available.
final class FreeSpaceManager {
  /// The maximum number of extra commits when other threads consume the freed space. Each retry
  /// means that another thread made progress, so more than one or two are rare.
  static final int MAX_COMMIT_ATTEMPTS = 16;

  private static final long SPACE_FOUND = -1;
  private static final long COMMIT_FIRST = -2;
  private static final long EXTEND_DATA_FIRST = -3;
  private static final long EXTEND_METADATA_FIRST = -4;

  private final PoolState pool;
  private final PoolClock clock;
  private final PoolAutoExtender dataExtender;
  private final PoolAutoExtender metadataExtender;

  // All guarded by the metadata lock.

  /// The number of batches of freed blocks that are being discarded and will soon be reusable.
  private int punching;

  /// Whether a thread is extending a device. Only one may do so at a time.
  private boolean extending;

  private boolean extensionScheduled;
  private boolean failFast;
  private boolean isStopping;

  /// The no-space timer, while a writer is waiting.
  private PoolClock.@Nullable ScheduledTask timeout;

  /// Identifies the current wait, so that a timer canceled too late cannot end the next one.
  private long waitGeneration;

  private boolean dataLowRaised;
  private boolean metadataLowRaised;

  /// Extends a device. Called with no locks held, by one thread at a time.
  @FunctionalInterface
  interface DeviceExtender {
    void extendTo(long newBytes) throws IOException;
  }

  FreeSpaceManager(PoolState pool, PoolClock clock, DeviceExtender data, DeviceExtender metadata) {
    this.pool = pool;
    this.clock = clock;
    this.dataExtender = new PoolAutoExtender(PoolAutoExtender.Target.DATA, pool, clock, data);
    this.metadataExtender =
        new PoolAutoExtender(PoolAutoExtender.Target.METADATA, pool, clock, metadata);
  }

  /// A writer that waits for space.
  @FunctionalInterface
  interface WaitingWriter {
    /// The pool itself, as when it commits.
    WaitingWriter POOL = () -> {};

    void requireOpen() throws StorageException;

    /// Returns false if it fails as soon as the pool is full, whatever the pool's options.
    default boolean mayWait() {
      return true;
    }
  }

  /// Commits, so that freed blocks become reusable.
  @FunctionalInterface
  interface CommitAction {
    void run() throws IOException;
  }

  /// Waits until space is available. It commits to release freed blocks, extends a device if
  /// allowed, and fails if waiting cannot help. The caller must hold no locks.
  ///
  /// @param writer checked before each wait; throws to abort the write
  void await(WaitingWriter writer, CommitAction commit) throws IOException {
    commit.run();
    int commitsLeft = MAX_COMMIT_ATTEMPTS;
    for (long seen = checkSpace(writer, commitsLeft);
        seen != SPACE_FOUND;
        seen = checkSpace(writer, commitsLeft)) {
      if (seen == COMMIT_FIRST) {
        commitsLeft--;
        commit.run();
        continue;
      }
      if (seen == EXTEND_DATA_FIRST || seen == EXTEND_METADATA_FIRST) {
        autoExtend(seen == EXTEND_DATA_FIRST ? dataExtender : metadataExtender);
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
  /// [#EXTEND_DATA_FIRST] or [#EXTEND_METADATA_FIRST] if the caller must extend that device; or
  /// else the change counter to wait on.
  private long checkSpace(WaitingWriter writer, int commitsLeft) throws IOException {
    pool.lock();
    try {
      pool.requireWritable();
      var metadata = pool.metadata();
      if (!metadata.canAllocate(metadata.blocksForUpdate())) {
        // Not limited: a write must not fail because other writers were faster.
        if (!metadata.isFull()) {
          return COMMIT_FIRST;
        }
        if (metadataExtender.isDue()) {
          if (extending) {
            return pool.changeCount();
          }
          extending = true;
          return EXTEND_METADATA_FIRST;
        }
        checkLowWater();
        pool.setMode(PoolMode.OUT_OF_METADATA_SPACE, "no metadata block is free");
        if (errorIfNoSpace() || isStopping || !writer.mayWait()) {
          throw outOfMetadataSpace();
        }
        startTimeout();
        return pool.changeCount();
      }
      if (metadata.allocatableDataBlocks() == 0 && (punching > 0 || extending)) {
        return pool.changeCount();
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
      if (dataExtender.isDue()) {
        extending = true;
        return EXTEND_DATA_FIRST;
      }
      pool.setMode(PoolMode.OUT_OF_DATA_SPACE, "no data block is free");
      if (errorIfNoSpace() || isStopping || !writer.mayWait()) {
        throw new StorageException.OutOfSpace(
            "the pool has no free data block",
            RemedyAction.EXTEND_POOL_DATA
                .of("", "+SIZE")
                .withInstruction("extend it with '{command}' or delete unneeded volumes"));
      }
      startTimeout();
      return pool.changeCount();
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
    return pool.options().errorIfNoSpace() || failFast;
  }

  private void startTimeout() {
    var wait = pool.options().noSpaceTimeout();
    if (timeout == null && wait.isPositive()) {
      long generation = ++waitGeneration;
      timeout = clock.schedule(wait, () -> onTimeout(generation));
    }
  }

  private void onTimeout(long generation) {
    pool.lock();
    try {
      if (timeout == null || generation != waitGeneration) {
        return; // space became available while the timer was firing
      }
      switch (pool.mode()) {
        case OUT_OF_DATA_SPACE, OUT_OF_METADATA_SPACE -> {
          // The disk may have had space since the last attempt, so the waiters make another.
          dataExtender.allowRetry();
          metadataExtender.allowRetry();
          failWaiters();
        }
        // No writer is waiting.
        case WRITE, READ_ONLY, FAIL -> {}
      }
    } finally {
      pool.unlock();
    }
  }

  /// Fails waiting writers, now and until space is available. Requires the lock.
  private void failWaiters() {
    failFast = true;
    endTimeout();
    pool.signalChange();
  }

  /// Ends all waits, now and later.
  void stop() {
    pool.lock();
    try {
      isStopping = true;
      failWaiters();
    } finally {
      pool.unlock();
    }
  }

  // Events that add space; all under the metadata lock

  void onDataExtended() {
    dataExtender.resetBackoff();
    resumeIfDataIsFree("the data device was extended");
  }

  void onMetadataExtended() {
    metadataExtender.resetBackoff();
    resumeIfMetadataIsFree("the metadata device was extended");
  }

  /// Called when the blocks freed by a durable transaction become reusable.
  void onBlocksReleased() {
    resumeIfDataIsFree("data blocks were freed");
    resumeIfMetadataIsFree("metadata blocks were freed");
    checkLowWater();
    pool.signalChange();
  }

  private void resumeIfDataIsFree(String reason) {
    if (pool.mode() == PoolMode.OUT_OF_DATA_SPACE && pool.metadata().allocatableDataBlocks() > 0) {
      resume(reason);
    }
  }

  private void resumeIfMetadataIsFree(String reason) {
    if (pool.mode() == PoolMode.OUT_OF_METADATA_SPACE && !pool.metadata().isFull()) {
      resume(reason);
    }
  }

  private void resume(String reason) {
    pool.setMode(PoolMode.WRITE, reason);
    failFast = false;
    endTimeout();
    pool.signalChange();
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
    pool.awaitUntil(() -> punching == 0 && !extending);
  }

  // Extension; does disk I/O, so it runs without the lock

  /// Acquires the exclusive right to extend a device, until [#endExtension].
  void beginExtension() {
    pool.awaitUntil(() -> {
      boolean free = !extending;
      extending = true;
      return free;
    });
  }

  void endExtension() {
    pool.lock();
    try {
      extending = false;
      pool.signalChange();
    } finally {
      pool.unlock();
    }
  }

  /// The caller must have set `extending`.
  private void autoExtend(PoolAutoExtender extender) {
    try {
      extender.extend();
    } finally {
      endExtension();
    }
  }

  /// Extends the metadata until its usage is below the threshold, after any running extension. For
  /// updates that cannot wait for space as writes do.
  void extendMetadataIfLow() {
    extendWhileLow(metadataExtender);
  }

  private void extendInBackground() {
    pool.lock();
    try {
      extensionScheduled = false;
    } finally {
      pool.unlock();
    }
    extendWhileLow(metadataExtender); // first, because extending the data takes metadata
    extendWhileLow(dataExtender);
    pool.events.deliver();
  }

  private void extendWhileLow(PoolAutoExtender extender) {
    if (!isNeeded(extender)) {
      return;
    }
    beginExtension();
    try {
      while (isNeeded(extender)) {
        extender.extend();
      }
    } finally {
      endExtension();
    }
  }

  private boolean isNeeded(PoolAutoExtender extender) {
    pool.lock();
    try {
      return !pool.isClosed() && extender.isNeeded();
    } finally {
      pool.unlock();
    }
  }

  // Low water

  /// Raises an event each time free space falls to a low-water mark, and schedules an automatic
  /// extension if one is needed.
  void checkLowWater() {
    if (!extensionScheduled
        && !extending
        && (dataExtender.isNeeded() || metadataExtender.isNeeded())) {
      extensionScheduled = true;
      clock.schedule(Duration.ZERO, this::extendInBackground);
    }
    var metadata = pool.metadata();
    long mark = pool.options().lowWaterBlocks();
    long free = metadata.freeDataBlocks();
    if (free > mark) {
      dataLowRaised = false;
    } else if (!dataLowRaised && mark > 0) {
      dataLowRaised = true;
      pool.events.add(new PoolEvent.DataLow(free, mark));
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
