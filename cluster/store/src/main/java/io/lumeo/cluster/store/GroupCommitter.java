package io.lumeo.cluster.store;

import io.lumeo.block.StorageException;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.ThinPool;
import java.io.IOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/// Groups changes into journal batches and commits them. A change never spans two batches, and
/// concurrent flushes share one commit. Thread-safe.
final class GroupCommitter {
  /// Bounds how far a batch can exceed its size limit.
  private static final int MAX_CONCURRENT_CHANGES = 16;

  /// An operation on the store.
  @FunctionalInterface
  interface Action {
    void run() throws IOException;
  }

  private final ThinPool pool;
  private final ExtentStoreJournal journal;
  private final ExtentStoreSpaceManager space;
  private final ExtentStoreHealth health;

  /// A change holds one permit; sealing a batch takes all of them.
  private final Semaphore changePermits = new Semaphore(MAX_CONCURRENT_CHANGES, true);

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition commitEnded = lock.newCondition();

  // Under the lock.
  private boolean committing;
  private long begunCommits;
  private long endedCommits;

  GroupCommitter(
      ThinPool pool,
      ExtentStoreJournal journal,
      ExtentStoreSpaceManager space,
      ExtentStoreHealth health) {
    this.pool = pool;
    this.journal = journal;
    this.space = space;
    this.health = health;
  }

  /// Runs a change that logs at most one data block. Unless it is refused, its failure stops the
  /// store.
  void change(Action change) throws IOException {
    if (journal.writeback().isRoundDue()) {
      journal.writeback().beginRound(this::flush);
    }
    if (journal.isBatchFull(pool.uncommittedMetadataBytes())) {
      flush();
    }
    changePermits.acquireUninterruptibly();
    try {
      requireServing();
      change.run();
    } catch (ChecksummedDevice.ChecksumMismatchException e) {
      throw e.toStorageException();
    } catch (StorageException.NotFound
        | StorageException.AlreadyExists
        | StorageException.InvalidArgument
        | StorageException.OutOfSpace refusal) {
      requireServing(refusal);
      throw refusal;
    } catch (IOException | RuntimeException | Error e) {
      throw health.fail(e);
    } finally {
      changePermits.release();
    }
  }

  void requireServing() throws StorageException.Unavailable {
    health.requireServing();
    if (hasPoolFailed()) {
      throw health.fail(new IOException("a metadata update failed"));
    }
  }

  private void requireServing(StorageException refusal) throws StorageException.Unavailable {
    if (hasPoolFailed()) {
      throw health.fail(refusal);
    }
  }

  /// A failed pool has rolled back to its last commit, but the extent table has not.
  private boolean hasPoolFailed() {
    return pool.mode() == PoolMode.READ_ONLY || pool.mode() == PoolMode.FAIL;
  }

  /// Makes all completed changes durable.
  void flush() throws IOException {
    if (awaitTurn(true)) {
      leadCommit(() -> {});
    }
    health.requireServing();
  }

  /// As [#flush], then empties the log.
  void checkpoint() throws IOException {
    awaitTurn(false);
    leadCommit(journal::checkpoint);
  }

  /// Waits until the caller must lead a commit. If `sharing`, returns false once a commit that
  /// started after this call has completed.
  private boolean awaitTurn(boolean sharing) {
    lock.lock();
    try {
      long wanted = sharing ? begunCommits + 1 : Long.MAX_VALUE;
      while (committing && endedCommits < wanted) {
        commitEnded.awaitUninterruptibly();
      }
      if (endedCommits >= wanted) {
        return false;
      }
      committing = true;
      begunCommits++;
      return true;
    } finally {
      lock.unlock();
    }
  }

  private void leadCommit(Action afterwards) throws IOException {
    try {
      seal();
      journal.commit();
      afterwards.run();
    } catch (IOException | RuntimeException | Error e) {
      throw health.fail(e);
    } finally {
      lock.lock();
      try {
        committing = false;
        endedCommits++;
        commitEnded.signalAll();
      } finally {
        lock.unlock();
      }
    }
  }

  /// The pool's commit goes to memory, so that changes wait for no disk here.
  private void seal() throws IOException {
    changePermits.acquireUninterruptibly(MAX_CONCURRENT_CHANGES);
    try {
      requireServing();
      space.growMetadataIfLow();
      pool.commit();
      journal.seal();
    } finally {
      changePermits.release(MAX_CONCURRENT_CHANGES);
    }
  }
}
