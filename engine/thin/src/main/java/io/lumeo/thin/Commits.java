package io.lumeo.thin;

import io.lumeo.persistentdata.FreedBlocks;
import io.lumeo.thin.metadata.PoolMetadata;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Makes the transactions of a pool durable, one after the other.
///
/// A commit runs in three steps so that writes go on meanwhile: under the metadata lock the running
/// transaction is sealed in memory and the next begins; without it the data device is flushed, the
/// sealed blocks, then the superblock are written; under it again the blocks the transaction freed
/// become free to use. A mapping enters a transaction only after its data was written, so the flush
/// of the data covers every mapping of the sealed transaction.
///
/// **Group commit.** The first to want the next commit leads it, and is the only one who waits for
/// the commit lock. All who come before it begins wait for its end instead. Queued on the lock,
/// they would be overtaken, and would sit through later commits although their writes are durable.
///
/// **Gathering.** Those whom a commit answers often flush again at once, just too late for the next
/// one: two halves take turns, and each pays for three syncs. So after a commit of metadata the
/// leader waits a little.
final class Commits {
  private static final System.Logger LOG = System.getLogger(Pool.class.getName());

  /// Dirty metadata blocks beyond which a commit is started early, to bound memory: 32 MiB.
  private static final int MAX_DIRTY_BLOCKS = 8192;

  /// Dirty metadata blocks beyond which whoever is to make more waits for a commit: one that was
  /// started early may be slow, and what it writes is in memory as well until it is done.
  static final int MOST_DIRTY_BLOCKS = MAX_DIRTY_BLOCKS + MAX_DIRTY_BLOCKS / 2;

  /// The longest that a leader waits for others; the default of ext4's `max_batch_time`.
  private static final Duration MAX_GATHERING = Duration.ofMillis(15);

  private final PoolState pool;
  private final SpaceQueue space;
  private final PoolClock clock;

  /// The commit that has a leader and has not begun.
  private final AtomicReference<@Nullable CommitGroup> next = new AtomicReference<>();

  // Under the commit lock: how many the next leader waits for, and until when.
  private int expectedCallers;
  private Instant gatherUntil = Instant.EPOCH;

  private volatile boolean dataDirty;

  /// Null once it has run.
  private volatile @Nullable Runnable beforeFirstCommit;

  // Under the metadata lock.
  private boolean scheduled;
  private boolean scheduledEarly;

  Commits(PoolState pool, SpaceQueue space, PoolClock clock) {
    this.pool = pool;
    this.space = space;
    this.clock = clock;
  }

  /// Runs `action` once, under the commit lock, before the next commit writes any metadata.
  void beforeFirstCommit(Runnable action) {
    beforeFirstCommit = action;
  }

  /// Notes that the data device has something to flush.
  void dataWritten() {
    if (!dataDirty) {
      dataDirty = true;
    }
  }

  // By the clock; under the metadata lock

  /// Something has changed: there is to be a commit within the commit period.
  void schedule() {
    if (!scheduled) {
      scheduled = true;
      clock.schedule(pool.options().commitPeriod(), this::commitByClock);
    }
    if (pool.metadata().dirtyBlockCount() > MAX_DIRTY_BLOCKS) {
      scheduleEarly();
    }
  }

  /// The commit period is another: what is uncommitted waits no longer than the new one.
  void periodChanged() {
    if (scheduled) {
      clock.schedule(pool.options().commitPeriod(), this::commitByClock);
    }
  }

  /// There is to be a commit as soon as may be.
  void scheduleEarly() {
    if (!scheduledEarly) {
      scheduledEarly = true;
      clock.schedule(Duration.ZERO, this::commitByClock);
    }
  }

  private void commitByClock() {
    pool.lock();
    try {
      scheduled = false;
      scheduledEarly = false;
    } finally {
      pool.unlock();
    }
    if (pool.isClosed()) {
      return;
    }
    try {
      commit(Leader.AT_ONCE); // a clock's thread must not wait for its clock
    } catch (IOException e) {
      // Closing commits by itself; a commit that comes just after it is refused and not missed.
      if (!pool.isClosed()) {
        LOG.log(
            System.Logger.Level.ERROR, "a periodic commit of the pool failed: {0}", e.getMessage());
      }
    }
  }

  // By whoever waits for it

  /// Makes everything durable that was done before the call: data and metadata.
  void commit() throws IOException {
    commit(Leader.GATHERS);
  }

  /// What a caller does who comes to lead a commit.
  private enum Leader {
    GATHERS,
    AT_ONCE
  }

  private void commit(Leader leader) throws IOException {
    try {
      makeDurable(leader);
    } finally {
      pool.events.deliver();
    }
  }

  /// Waits for a commit if there is too much uncommitted for more to be begun. May be called by
  /// those who hold stripes.
  void awaitRoomInMemory() throws IOException {
    if (pool.metadata().dirtyBlockCount() > MOST_DIRTY_BLOCKS) {
      makeDurable();
    }
  }

  /// As [#commit], for those who hold stripes, under which no listener may be called.
  void makeDurable() throws IOException {
    makeDurable(Leader.GATHERS);
  }

  private void makeDurable(Leader leader) throws IOException {
    var own = new CommitGroup();
    while (true) {
      var joined = next.compareAndExchange(null, own);
      if (joined == null) {
        lead(own, leader);
        return;
      }
      if (joined.join()) {
        return;
      }
      pool.requireCommitted(); // if nothing was lost, the next try succeeds or says why not
    }
  }

  private void lead(CommitGroup group, Leader leader) throws IOException {
    Freed freed = null;
    boolean durable = false;
    pool.commitLock.lock();
    try {
      gather(group, leader == Leader.GATHERS ? expectedCallers : 1);
      var begun = clock.now();
      var sealed = seal();
      freed = commitLocked(sealed);
      expectAgain(group, sealed == null ? Duration.ZERO : Duration.between(begun, clock.now()));
      pool.requireCommitted();
      durable = true;
    } finally {
      pool.commitLock.unlock();
      group.end(durable);
      if (freed != null) {
        giveBack(freed);
      }
    }
  }

  private void gather(CommitGroup group, int callers) {
    try {
      group.gather(callers, bounded(Duration.between(clock.now(), gatherUntil)), clock);
    } finally {
      next.set(null); // what is written from here on may miss this commit
    }
  }

  /// Those who are answered now and those who wait already may share the next commit. Waiting for
  /// them is worth half the time of this one.
  ///
  /// @param took zero for a flush of the data alone: one sync is too little to wait for
  private void expectAgain(CommitGroup answered, Duration took) {
    var waiting = next.get();
    expectedCallers = answered.size() + (waiting == null ? 0 : waiting.size());
    gatherUntil = clock.now().plus(bounded(took.dividedBy(2)));
  }

  /// Also where the time of day was set meanwhile.
  private static Duration bounded(Duration wait) {
    return wait.compareTo(MAX_GATHERING) < 0 ? wait : MAX_GATHERING;
  }

  /// Data blocks that a durable transaction freed and that are to be punched before they are used
  /// again.
  private record Freed(PoolMetadata owner, FreedBlocks blocks) {}

  private @Nullable Freed commitLocked(PoolMetadata.@Nullable Sealed sealed) throws IOException {
    try {
      if (dataDirty) {
        dataDirty = false;
        pool.data.flush();
      }
      if (sealed != null) {
        announceFirstCommit();
        sealed.write();
      }
      return sealed == null ? null : complete(sealed);
    } catch (IOException | RuntimeException | Error e) {
      // An error too, such as no memory left: what was sealed is in no later commit.
      dataDirty = true;
      pool.fail(e);
      throw e;
    }
  }

  private void announceFirstCommit() {
    var action = beforeFirstCommit;
    if (action != null) {
      beforeFirstCommit = null;
      action.run();
    }
  }

  private PoolMetadata.@Nullable Sealed seal() throws IOException {
    pool.lock();
    try {
      pool.requireReadable();
      var metadata = pool.metadata();
      return !pool.isBroken() && metadata.isChanged() ? pool.guarded(metadata::seal) : null;
    } finally {
      pool.unlock();
    }
  }

  /// Lets the blocks be used again that the transaction freed: those of the data device at once,
  /// or, when their space is to be given back first, after that; they are then returned.
  private @Nullable Freed complete(PoolMetadata.Sealed sealed) {
    pool.lock();
    try {
      sealed.complete();
      var freed = new Freed(pool.metadata(), sealed.freed());
      if (pool.options().discard() == DiscardMode.PASSDOWN && !freed.blocks().isEmpty()) {
        space.beginPunching();
        return freed;
      }
      release(freed);
      return null;
    } finally {
      pool.unlock();
    }
  }

  /// Punches freed blocks out of the data device and lets them be used. Without the commit lock:
  /// other commits need not wait.
  private void giveBack(Freed freed) {
    long blockBytes = pool.dataBlockBytes;
    try {
      freed
          .blocks()
          .forEachRun(
              (begin, end) -> pool.data.discard(begin * blockBytes, (end - begin) * blockBytes));
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "giving freed blocks back to the data device failed: {0}",
          e.getMessage());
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

  private void release(Freed freed) {
    freed.owner().release(freed.blocks());
    space.released();
  }
}
