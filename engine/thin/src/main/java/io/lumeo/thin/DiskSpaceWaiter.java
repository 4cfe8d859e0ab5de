package io.lumeo.thin;

import io.lumeo.block.StorageException;
import io.lumeo.thin.FreeSpaceManager.WaitingWriter;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Repeats the writes that the file system under a pool refuses for lack of space, with the timeout
/// of a full pool. See `docs/design/io-path.md`. Thread-safe.
///
/// A file system does not announce free space, so a *shortage* is polled. It begins with the first
/// refusal, and ends with a poll in which no writer waits, nothing is refused and a trial write
/// succeeds. The monitor is acquired after all other locks.
final class DiskSpaceWaiter {
  static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  private static final System.Logger LOG = System.getLogger(ThinPool.class.getName());

  private final PoolState pool;
  private final PoolClock clock;
  private final Runnable commit;
  private final BooleanSupplier trialWrite;

  /// Allocated in advance, for a lack of memory.
  private final Runnable pollAction = this::poll;

  /// Runs each pause; null if writes are not repeated.
  private volatile @Nullable Consumer<Runnable> pauseRunner;

  private volatile boolean isFull;

  // Guarded by this.
  private long polls;
  private int waiters;
  private boolean hasTimedOut;
  private boolean wasRefusedDuringPoll;
  private boolean isStopping;

  /// A refused write that is safe to repeat. Unlike a reached quota of a volume, it is worth a
  /// wait.
  static final class DiskFullException extends IOException {
    private static final long serialVersionUID = 1;

    final StorageException.OutOfSpace refusal;

    DiskFullException(StorageException.OutOfSpace refusal) {
      super(refusal.getMessage(), refusal);
      this.refusal = refusal;
    }
  }

  /// Whether the pool's options and an interrupt can end a wait. A stop always does.
  enum WaitLimit {
    AS_CONFIGURED,
    NONE
  }

  /// @param commit commits without waiting for space, if that may end the shortage
  /// @param trialWrite returns false if the disk is still full
  DiskSpaceWaiter(PoolState pool, PoolClock clock, Runnable commit, BooleanSupplier trialWrite) {
    this.pool = pool;
    this.clock = clock;
    this.commit = commit;
    this.trialWrite = trialWrite;
  }

  /// Returns a writer for one call of [#run], which gives up after so many polls.
  static WaitingWriter waitingUpTo(Duration limit) {
    return new WaitingWriter() {
      private long pollsLeft = limit.dividedBy(POLL_INTERVAL);

      @Override
      public void requireOpen() {}

      @Override
      public boolean mayWait() {
        return pollsLeft-- > 0;
      }
    };
  }

  void enable(Consumer<Runnable> runner) {
    pauseRunner = runner;
  }

  boolean isEnabled() {
    return pauseRunner != null;
  }

  boolean isFull() {
    return isFull;
  }

  synchronized boolean hasTimedOut() {
    return hasTimedOut;
  }

  /// Repeats a write while it throws [DiskFullException], and returns its result.
  ///
  /// @throws StorageException.OutOfSpace if the wait ends first
  boolean run(WaitLimit limit, ThinPool.RepeatableWrite write) throws IOException {
    return run(limit, WaitingWriter.POOL, write);
  }

  /// As [#run(WaitLimit, ThinPool.RepeatableWrite)], but only while the writer may wait.
  boolean run(WaitLimit limit, WaitingWriter writer, ThinPool.RepeatableWrite write)
      throws IOException {
    try {
      return write.run();
    } catch (DiskFullException full) {
      return repeat(limit, writer, write, full.refusal);
    }
  }

  /// Begins a shortage, unless there is one.
  synchronized void onRefusal(StorageException.OutOfSpace refusal) {
    wasRefusedDuringPoll = true;
    if (!isFull) {
      clock.schedule(POLL_INTERVAL, pollAction);
      isFull = true;
      announce(PoolMode.WRITE, PoolMode.OUT_OF_DATA_SPACE, String.valueOf(refusal.getMessage()));
    }
  }

  /// Ends all waits, now and later.
  synchronized void stop() {
    isStopping = true;
    notifyAll();
  }

  private boolean repeat(
      WaitLimit limit,
      WaitingWriter writer,
      ThinPool.RepeatableWrite write,
      StorageException.OutOfSpace refusal)
      throws IOException {
    var runner = pauseRunner;
    if (runner == null) {
      throw refusal;
    }
    if (limit == WaitLimit.NONE) {
      LOG.log(Level.WARNING, "a change of the pool waits for space: {0}", refusal.getMessage());
    }
    long firstPoll = enter(refusal);
    try {
      var last = refusal;
      while (writer.mayWait() && mayWait(limit, firstPoll)) {
        runner.accept(this::awaitPoll);
        try {
          return write.run();
        } catch (DiskFullException full) {
          last = full.refusal;
        }
      }
      throw last;
    } finally {
      leave();
    }
  }

  private synchronized long enter(StorageException.OutOfSpace refusal) {
    onRefusal(refusal);
    waiters++;
    return polls;
  }

  private synchronized void leave() {
    waiters--;
  }

  /// Counts polls, because the wall clock may jump.
  private synchronized boolean mayWait(WaitLimit limit, long firstPoll)
      throws InterruptedIOException {
    if (isStopping || limit == WaitLimit.NONE) {
      return !isStopping;
    }
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException("interrupted while waiting for space on the pool's disk");
    }
    var timeout = pool.options().noSpaceTimeout();
    hasTimedOut =
        timeout.isPositive()
            && (hasTimedOut
                || POLL_INTERVAL.multipliedBy(polls - firstPoll).compareTo(timeout) > 0);
    return !hasTimedOut && !pool.options().errorIfNoSpace();
  }

  private synchronized void awaitPoll() {
    boolean interrupted = false;
    long seen = polls;
    while (polls == seen && !isStopping) {
      try {
        wait();
      } catch (InterruptedException _) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void poll() {
    beginPoll();
    boolean hasSpace = false;
    try {
      commit.run();
      hasSpace = isIdle() && trialWrite.getAsBoolean();
    } finally {
      if (endPoll(hasSpace)) {
        clock.reschedule(POLL_INTERVAL, pollAction);
      }
    }
    pool.events.deliver();
  }

  private synchronized boolean isIdle() {
    return waiters == 0;
  }

  private synchronized void beginPoll() {
    wasRefusedDuringPoll = false;
  }

  /// Returns whether another poll is needed.
  private synchronized boolean endPoll(boolean hasSpace) {
    polls++;
    notifyAll();
    if (pool.isClosed()) {
      return false;
    }
    if (hasSpace && waiters == 0 && !wasRefusedDuringPoll) {
      isFull = false;
      hasTimedOut = false;
      announce(PoolMode.OUT_OF_DATA_SPACE, PoolMode.WRITE, "the disk has free space again");
    }
    return isFull;
  }

  private void announce(PoolMode from, PoolMode to, String reason) {
    if (pool.mode() == PoolMode.WRITE) {
      pool.events.add(new PoolEvent.ModeChanged(from, to, reason));
    }
  }
}
