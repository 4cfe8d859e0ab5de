package io.lumeo.thin;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.lumeo.block.StorageException;
import io.lumeo.persistentdata.FreedBlockSet;
import io.lumeo.thin.DiskSpaceWaiter.DiskFullException;
import io.lumeo.thin.DiskSpaceWaiter.WaitLimit;
import io.lumeo.thin.FreeSpaceManager.WaitingWriter;
import io.lumeo.thin.metadata.MetadataPrefiller;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.ThinDeviceState;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// Commits the transactions of a pool, one at a time.
///
/// A commit has three steps so that writes can continue. Under the metadata lock, it seals the
/// running transaction and starts the next. Without the lock, it writes the sealed blocks while it
/// flushes the data device, and then the superblock. Under the lock again, it releases the blocks
/// that the transaction freed. A mapping enters a transaction only after its data was written, so
/// the data flush covers every mapping of the sealed transaction.
///
/// **Group commit.** The first caller to request the next commit leads it, and is the only one to
/// wait for the commit lock. Callers that arrive before it starts wait for its completion instead.
/// If they queued on the lock they could be overtaken, and would wait through later commits
/// although their writes are durable.
///
/// **Batching.** Callers released by a commit often flush again immediately and just miss the next
/// one. Two groups then alternate, and each pays for three syncs. After a metadata commit the
/// leader therefore waits briefly.
///
/// **Flushes.** A device whose mappings are all durable needs only the data flush. That has its own
/// lock, so the flush neither commits the mappings of other devices nor waits for their commit. If
/// an earlier data flush has covered its writes, it needs none.
///
/// **Shortages.** A sealed transaction that cannot be written for lack of space or memory is kept,
/// as if its commit were slow. The next commit writes it again before it seals another.
final class CommitCoordinator {
  private static final System.Logger LOG = System.getLogger(ThinPool.class.getName());

  /// Dirty metadata blocks beyond which a commit is started early, to bound memory: 32 MiB.
  private static final int SOFT_DIRTY_LIMIT = 8192;

  /// The number of dirty metadata blocks above which writers wait for a commit. An early commit may
  /// be slow, and its blocks also stay in memory until it completes.
  static final int HARD_DIRTY_LIMIT = SOFT_DIRTY_LIMIT + SOFT_DIRTY_LIMIT / 2;

  /// The maximum time that a leader waits for other callers; the default of ext4's
  /// `max_batch_time`.
  private static final Duration MAX_BATCH_DELAY = Duration.ofMillis(15);

  /// The most that one call discards. A file system blocks all writes to the file meanwhile.
  private static final long DISCARD_STEP_BYTES = 64 << 20;

  /// A flush discards at most this many runs of freed blocks itself, and at most one step. Any
  /// device may have freed them.
  private static final int MAX_DISCARDS_IN_FLUSH = 16;

  private static final int MAX_MEMORY_RETRIES = 100;
  private static final Duration MEMORY_RETRY_DELAY = Duration.ofMillis(100);

  private final DiskSpaceWaiter disk;
  private final PoolState pool;
  private final FreeSpaceManager space;
  private final ChecksumCoordinator checksums;
  private final PoolClock clock;

  /// Guarded by the commit lock.
  private final MetadataPrefiller prefiller;

  /// Allocated in advance, for a lack of memory.
  private final Runnable retryAction = this::commitWithoutWaiting;

  /// The commit that has a leader but has not started.
  private final AtomicReference<@Nullable GroupCommitBatch> next = new AtomicReference<>();

  // The number of callers that the next leader waits for, and its deadline. Guarded by the commit
  // lock.
  private int expectedCallers;
  private Instant batchDeadline = Instant.EPOCH;

  /// The log's position at the last seal. Guarded by the commit lock.
  private long sealedPosition;

  /// Whether the running transaction makes blocks shared. Guarded by the metadata lock.
  private boolean sharesBlocks;

  /// The same for the sealed one. Guarded by the commit lock.
  private boolean sealedSharesBlocks;

  /// The sealed transaction that a shortage has left unwritten. Set under the commit lock.
  private volatile PoolMetadata.@Nullable SealedCommit unwritten;

  /// The reason why nothing is committed any more; see [#commitChange].
  private volatile StorageException.@Nullable OutOfSpace abandoned;

  private volatile boolean dataDirty;

  /// Held while the data device is flushed; comes after the commit lock. Fair, so that a caller
  /// waits for no flush that began after the one that covers its writes.
  private final ReentrantLock dataFlushLock = new ReentrantLock(true);

  /// Written under [#dataFlushLock].
  private volatile long dataFlushesBegun;

  /// The number of the last data flush that succeeded. Written under [#dataFlushLock].
  private volatile long lastGoodDataFlush;

  /// A failed data flush that no commit has handled yet. Guarded by [#dataFlushLock].
  private @Nullable IOException dataFlushFailure;

  /// The log's position after the last change of the pool other than a mapping.
  private volatile long poolChangePosition;

  /// Null once it has run.
  private volatile @Nullable Runnable beforeFirstCommit;

  // Guarded by the metadata lock.
  private boolean scheduled;
  private boolean scheduledEarly;

  CommitCoordinator(
      PoolState pool,
      FreeSpaceManager space,
      DiskSpaceWaiter disk,
      ChecksumCoordinator checksums,
      PoolClock clock) {
    this.checksums = checksums;
    this.disk = disk;
    this.pool = pool;
    this.space = space;
    this.clock = clock;
    this.prefiller = new MetadataPrefiller(pool.metadataDevice);
  }

  /// Runs `action` once, under the commit lock, before the next commit writes any metadata.
  void beforeFirstCommit(Runnable action) {
    beforeFirstCommit = action;
  }

  /// Records that the data device needs a flush.
  void markDataDirty() {
    if (!dataDirty) {
      dataDirty = true;
    }
  }

  /// Records that a device has written data.
  void markDataDirty(ThinDeviceState device) {
    markDataDirty();
    requireNextDataFlush(device);
  }

  /// Makes the device's next flush cover all data that has been written so far.
  void requireNextDataFlush(ThinDeviceState device) {
    long covering = dataFlushesBegun + 1;
    if (device.coveringDataFlush.get() < covering) {
      device.coveringDataFlush.accumulateAndGet(covering, Math::max);
    }
  }

  /// Makes the next commit sync the checksums first. Needs the metadata lock.
  void onSharing() {
    sharesBlocks = true;
  }

  // Scheduled commits; all under the metadata lock

  /// Schedules a commit within the commit period, after a change.
  void schedule() {
    if (!scheduled) {
      clock.schedule(pool.options().commitPeriod(), this::runScheduledCommit);
      scheduled = true;
    }
    if (pool.metadata().dirtyBlockCount() > SOFT_DIRTY_LIMIT) {
      scheduleEarly();
    }
  }

  /// Reschedules a pending commit so that it runs within the new commit period.
  void onPeriodChanged() {
    if (scheduled) {
      clock.schedule(pool.options().commitPeriod(), this::runScheduledCommit);
    }
  }

  /// Schedules a commit as soon as possible.
  void scheduleEarly() {
    if (!scheduledEarly) {
      clock.schedule(Duration.ZERO, this::runScheduledCommit);
      scheduledEarly = true;
    }
  }

  private void runScheduledCommit() {
    pool.lock();
    try {
      scheduled = false;
      scheduledEarly = false;
    } finally {
      pool.unlock();
    }
    commitWithoutWaiting();
  }

  /// Commits on a timer's thread, which must not wait for its own timer. Call without locks.
  void commitWithoutWaiting() {
    if (pool.isClosed()) {
      return;
    }
    try {
      commitOrBeginShortage();
    } catch (OutOfMemoryError _) {
      clock.reschedule(MEMORY_RETRY_DELAY, retryAction);
    } catch (IOException e) {
      // Closing the pool commits, so a commit rejected just afterwards loses nothing.
      if (!pool.isClosed()) {
        LOG.log(System.Logger.Level.ERROR, "periodic pool commit failed: {0}", e.getMessage());
      }
    } finally {
      pool.events.deliver();
    }
  }

  private void commitOrBeginShortage() throws IOException {
    try {
      joinOrLead(Purpose.PERIODIC);
    } catch (DiskFullException full) {
      disk.onRefusal(full.refusal); // which repeats the commit
    }
  }

  // Synchronous commits

  /// Makes all earlier data and metadata changes durable.
  void commit() throws IOException {
    commit(WaitingWriter.POOL);
  }

  /// Like [#commit()], for a writer that may not want to wait for a full disk.
  void commit(WaitingWriter writer) throws IOException {
    try {
      makeDurable(WaitLimit.AS_CONFIGURED, writer, Purpose.COMMIT);
    } finally {
      pool.events.deliver();
    }
  }

  /// Makes all earlier changes of a device durable.
  void flush(ThinDeviceState device, WaitingWriter writer) throws IOException {
    if (pool.log.isCommitted(Math.max(device.logPosition, poolChangePosition))
        && (lastGoodDataFlush >= device.coveringDataFlush.get() || tryFlushData())) {
      pool.requireCommitted();
      return;
    }
    try {
      makeDurable(WaitLimit.AS_CONFIGURED, writer, Purpose.FLUSH);
    } finally {
      pool.events.deliver();
    }
  }

  private boolean tryFlushData() {
    try {
      flushData();
      return true;
    } catch (IOException _) {
      return false; // the next commit gets the same failure, and handles it
    }
  }

  /// Makes the completed data writes durable. Concurrent callers share a flush. A failed one is not
  /// repeated, because the next could succeed without the lost writes.
  void flushData() throws IOException {
    long begunBefore = dataFlushesBegun;
    dataFlushLock.lock();
    try {
      if (dataFlushFailure != null) {
        throw dataFlushFailure;
      }
      if (lastGoodDataFlush <= begunBefore && dataDirty) {
        flushDataLocked();
      }
    } finally {
      dataFlushLock.unlock();
    }
  }

  private void flushDataLocked() throws IOException {
    long before = dataFlushesBegun;
    dataFlushesBegun = before + 1;
    dataDirty = false;
    try {
      pool.data.flush();
      lastGoodDataFlush = before + 1;
    } catch (IOException | RuntimeException | Error e) {
      dataDirty = true;
      dataFlushFailure = e instanceof IOException failure ? failure : null;
      throw e;
    }
  }

  private void onDataFlushFailureHandled(Throwable handled) {
    dataFlushLock.lock();
    try {
      if (handled.equals(dataFlushFailure)) {
        dataFlushFailure = null;
      }
    } finally {
      dataFlushLock.unlock();
    }
  }

  /// Makes every flush include the changes before `logPosition`. Needs the metadata lock.
  void requireForFlushes(long logPosition) {
    poolChangePosition = logPosition;
  }

  /// Like [#commit], for a change that cannot be taken back: only a stop ends its wait for space.
  /// Nothing is committed after that, which leaves the files as a killed process would.
  void commitChange() throws IOException {
    try {
      makeDurable(WaitLimit.NONE, WaitingWriter.POOL, Purpose.COMMIT);
    } catch (StorageException.OutOfSpace e) {
      if (disk.isEnabled() && pool.mode() != PoolMode.READ_ONLY) {
        abandoned = e;
      }
      throw e;
    } catch (OutOfMemoryError e) {
      pool.fail(e); // the caller does not record the change, so no later commit may contain it
      throw e;
    } finally {
      pool.events.deliver();
    }
  }

  boolean isAbandoned() {
    return abandoned != null;
  }

  /// Whether the last commit was stopped by a full disk.
  boolean isStalled() {
    return abandoned != null || (unwritten != null && disk.isFull());
  }

  /// Why a caller commits.
  private enum Purpose {
    /// A timer, which does not wait for other callers.
    PERIODIC,
    /// A change of the pool, which waits until the freed blocks are reusable.
    COMMIT,
    /// A flush of a device that has new mappings.
    FLUSH
  }

  boolean hasTooMuchDirtyMetadata() {
    return pool.metadata().dirtyBlockCount() > HARD_DIRTY_LIMIT;
  }

  /// Waits for a commit if too much metadata is dirty. The caller may hold stripe locks.
  void throttleDirtyMetadata() throws IOException {
    throttleDirtyMetadata(WaitingWriter.POOL);
  }

  void throttleDirtyMetadata(WaitingWriter writer) throws IOException {
    if (hasTooMuchDirtyMetadata()) {
      makeDurable(WaitLimit.AS_CONFIGURED, writer, Purpose.COMMIT);
    }
  }

  /// Like [#commit], but delivers no events, so the caller may hold stripe locks.
  void makeDurable() throws IOException {
    makeDurable(WaitLimit.AS_CONFIGURED, WaitingWriter.POOL, Purpose.COMMIT);
  }

  private void makeDurable(WaitLimit limit, WaitingWriter writer, Purpose purpose)
      throws IOException {
    for (int retries = 0; ; retries++) {
      try {
        var _ =
            disk.run(
                limit,
                writer,
                () -> {
                  joinOrLead(purpose);
                  return true;
                });
        return;
      } catch (OutOfMemoryError e) {
        if (!disk.isEnabled() || retries == MAX_MEMORY_RETRIES) {
          throw e;
        }
        clock.await(new CompletableFuture<>(), MEMORY_RETRY_DELAY);
      }
    }
  }

  private void joinOrLead(Purpose purpose) throws IOException {
    var own = new GroupCommitBatch();
    while (true) {
      var joined = next.compareAndExchange(null, own);
      if (joined == null) {
        lead(own, purpose);
        return;
      }
      if (joined.join()) {
        return;
      }
      pool.requireCommitted(); // if nothing was lost, the retry succeeds or reports the error
    }
  }

  private void lead(GroupCommitBatch group, Purpose purpose) throws IOException {
    PendingDiscard freed = null;
    boolean durable = false;
    pool.commitLock.lock();
    try {
      awaitBatch(group, purpose == Purpose.PERIODIC ? 1 : expectedCallers);
      commitUnwritten();
      var start = clock.now();
      var sealed = seal();
      freed = commitLocked(sealed);
      planNextBatch(group, sealed == null ? Duration.ZERO : Duration.between(start, clock.now()));
      pool.requireCommitted();
      durable = true;
    } finally {
      pool.commitLock.unlock();
      group.complete(durable);
      if (freed != null) {
        discardAndRelease(freed, purpose);
      }
    }
  }

  private void discardAndRelease(PendingDiscard freed, Purpose purpose) {
    if (purpose == Purpose.FLUSH) {
      try {
        if (freed.blocks().runCount() > MAX_DISCARDS_IN_FLUSH
            || freed.blocks().count() * pool.dataBlockBytes > DISCARD_STEP_BYTES) {
          clock.executor().execute(() -> discardInBackground(freed));
          return;
        }
      } catch (OutOfMemoryError _) {
        // Without a thread, the flush takes longer.
      }
    }
    discardAndRelease(freed);
  }

  private void discardInBackground(PendingDiscard freed) {
    discardAndRelease(freed);
    pool.events.deliver();
  }

  private void commitUnwritten() throws IOException {
    var refusal = abandoned;
    if (refusal != null) {
      throw new DiskFullException(refusal);
    }
    if (pool.mode() == PoolMode.READ_ONLY || pool.mode() == PoolMode.FAIL) {
      unwritten = null; // aborted with the running transaction
    }
    if (unwritten != null) {
      pool.requireReadable();
      var freed = commitLocked(unwritten);
      if (freed != null) {
        discardAndRelease(freed);
      }
    }
  }

  private void awaitBatch(GroupCommitBatch group, int callers) {
    try {
      group.awaitMembers(callers, bounded(Duration.between(clock.now(), batchDeadline)), clock);
    } finally {
      next.set(null); // later writes may miss this commit
    }
  }

  /// Sets the size and deadline of the next batch. The callers just completed and those already
  /// waiting may share it; waiting for them is worth half the duration of this commit.
  ///
  /// @param elapsed zero for a data-only flush, because a single sync does not justify waiting
  private void planNextBatch(GroupCommitBatch completed, Duration elapsed) {
    var waiting = next.get();
    expectedCallers = completed.size() + (waiting == null ? 0 : waiting.size());
    // Duration.dividedBy initializes BigDecimal, which would delay every command that commits.
    batchDeadline = clock.now().plus(bounded(Duration.ofNanos(NANOSECONDS.convert(elapsed) / 2)));
  }

  /// Caps the wait, even if the wall clock has jumped.
  private static Duration bounded(Duration wait) {
    return wait.compareTo(MAX_BATCH_DELAY) < 0 ? wait : MAX_BATCH_DELAY;
  }

  /// Data blocks freed by a durable transaction that must be discarded before reuse.
  private record PendingDiscard(PoolMetadata owner, FreedBlockSet blocks) {}

  private @Nullable PendingDiscard commitLocked(PoolMetadata.@Nullable SealedCommit sealed)
      throws IOException {
    boolean isWritten = false;
    try {
      if (sealed == null) {
        flushData();
      } else {
        write(sealed);
      }
      isWritten = true;
      unwritten = null;
      return sealed == null ? null : complete(sealed);
    } catch (IOException | RuntimeException | Error e) {
      dataDirty = true;
      boolean isShortage =
          e instanceof StorageException.OutOfSpace || e instanceof OutOfMemoryError;
      if (isWritten || !isShortage || !disk.isEnabled()) {
        unwritten = null;
        pool.fail(e); // no later commit contains the sealed changes
        onDataFlushFailureHandled(e);
        throw e;
      }
      unwritten = sealed;
      onDataFlushFailureHandled(e);
      if (e instanceof StorageException.OutOfSpace refusal) {
        throw new DiskFullException(refusal);
      }
      throw e;
    }
  }

  private void write(PoolMetadata.SealedCommit sealed) throws IOException {
    runFirstCommitHook();
    pool.log.beginCommit(sealed.superblock(), sealedPosition);
    if (pool.data.hasBlockingWrites()) { // ext4 or XFS, which find holes without a sync
      prefiller.cover(sealed.transaction().lastBlock());
    }
    sealed.transaction().write(sealed.superblock(), this::flushDataAndChecksums);
    pool.log.endCommit();
  }

  private void flushDataAndChecksums() throws IOException {
    flushData();
    if (sealedSharesBlocks) {
      checksums.sync();
    }
  }

  private void runFirstCommitHook() {
    var action = beforeFirstCommit;
    if (action != null) {
      beforeFirstCommit = null;
      action.run();
    }
  }

  private PoolMetadata.@Nullable SealedCommit seal() throws IOException {
    pool.lock();
    try {
      pool.requireReadable();
      var metadata = pool.metadata();
      sealedPosition = pool.log.position();
      sealedSharesBlocks = sharesBlocks;
      sharesBlocks = false;
      return !pool.isBroken() && metadata.isChanged() ? pool.runOrAbort(metadata::seal) : null;
    } finally {
      pool.unlock();
    }
  }

  /// Releases the blocks that the transaction freed. If the data blocks must be discarded first,
  /// returns them instead of releasing them.
  private @Nullable PendingDiscard complete(PoolMetadata.SealedCommit sealed) {
    pool.lock();
    try {
      sealed.complete();
      var freed = new PendingDiscard(pool.metadata(), sealed.freed());
      if (pool.options().punchesFreedBlocks() && !freed.blocks().isEmpty()) {
        space.beginPunching();
        return freed;
      }
      release(freed);
      return null;
    } finally {
      pool.unlock();
    }
  }

  /// Discards freed blocks on the data device and releases them. Runs without the commit lock, so
  /// other commits are not delayed.
  private void discardAndRelease(PendingDiscard freed) {
    try {
      discard(freed.blocks(), pool.dataBlockBytes, pool::punch);
    } finally {
      pool.lock();
      try {
        space.endPunching();
        release(freed);
      } finally {
        pool.unlock();
      }
    }
  }

  /// Punches out the data blocks `[begin, end)`.
  @FunctionalInterface
  interface BlockPuncher {
    void punch(long begin, long end) throws IOException;
  }

  /// A failure only wastes space.
  static void discard(FreedBlockSet blocks, long blockBytes, BlockPuncher puncher) {
    long step = Math.max(1, DISCARD_STEP_BYTES / blockBytes);
    try {
      blocks.forEachRun((begin, end) -> {
        for (long at = begin; at < end; at += step) {
          puncher.punch(at, Math.min(end, at + step));
        }
      });
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot discard freed blocks on the data device: {0}",
          e.getMessage());
    }
  }

  private void release(PendingDiscard freed) {
    freed.owner().release(freed.blocks());
    space.onBlocksReleased();
  }
}
