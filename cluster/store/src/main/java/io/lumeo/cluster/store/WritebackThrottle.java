package io.lumeo.cluster.store;

import io.lumeo.block.AdaptiveLimit;
import io.lumeo.block.StorageException;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Limits a store's dirty pages to what its disk writes in a fraction of a second.
///
/// The log accepts random writes far faster than a hard disk can apply them. Without this limit, a
/// checkpoint would queue minutes of work, and every flush would wait behind it. Instead, writeback
/// runs in rounds: when enough is dirty for one, changes wait until the previous round has ended.
/// Operations and bytes have separate limits, because either may be the bottleneck.
///
/// Thread-safe.
final class WritebackThrottle {
  private static final Duration ROUND_TIME = Duration.ofMillis(300);

  private static final int FILE_TYPES = ExtentStoreFileType.values().length;

  /// The work of one round; adjacent pages are one operation.
  private record Round(long operations, long bytes) {}

  private final ExtentStoreFileSet files;
  private final Executor background;
  private final ExtentStoreHealth health;
  private final LongSupplier clock;

  /// The time in all flushes since the last round ended, since they did some of the next one's
  /// work.
  private final AtomicLong flushNanos = new AtomicLong();

  /// Fair, so that each waiting extent gets a change into the next round.
  private final ReentrantLock beginning = new ReentrantLock(true);

  private final ReentrantLock running = new ReentrantLock();
  private volatile @Nullable Round unfinished;

  // Guarded by `this`.
  private final AdaptiveLimit operationLimit = new AdaptiveLimit(16, 8192, ROUND_TIME);
  private final AdaptiveLimit byteLimit = new AdaptiveLimit(2 << 20, 256 << 20, ROUND_TIME);
  private final Set<Long> lastPages = new HashSet<>();
  private long operations;
  private long bytes;

  /// @param clock monotonic nanoseconds
  WritebackThrottle(
      ExtentStoreFileSet files, Executor background, ExtentStoreHealth health, LongSupplier clock) {
    this.files = files;
    this.background = background;
    this.health = health;
    this.clock = clock;
  }

  /// Records a write that is in the page cache, or will be after the next commit.
  synchronized void onDirtied(ExtentStoreFileType part, long offset, long lengthBytes) {
    long first = offset / ExtentStoreEncoding.PAGE;
    long last = (offset + lengthBytes - 1) / ExtentStoreEncoding.PAGE;
    if (lastPages.add(pageKey(part, last))) {
      operations += lastPages.contains(pageKey(part, first - 1)) ? 0 : 1;
      bytes += (last - first + 1) * ExtentStoreEncoding.PAGE;
    }
  }

  /// Not a record, whose generated methods are slow until they are fully compiled.
  private static long pageKey(ExtentStoreFileType part, long page) {
    return page * FILE_TYPES + part.code;
  }

  synchronized boolean isRoundDue() {
    long now = clock.getAsLong();
    return operations >= operationLimit.get(now) || bytes >= byteLimit.get(now);
  }

  /// Waits for the previous round, and begins the next in the background if it is still due.
  ///
  /// @param commit writes the buffered changes to the files
  void beginRound(GroupCommitter.Action commit) throws IOException {
    beginning.lock();
    try {
      if (isRoundDue()) {
        finishRound();
        commit.run();
        unfinished = takeDirty();
        background.execute(this::finishInBackground);
      }
    } finally {
      beginning.unlock();
    }
  }

  /// Runs a flush of the store's files, and measures it.
  void measure(GroupCommitter.Action flush) throws IOException {
    long began = clock.getAsLong();
    flush.run();
    flushNanos.addAndGet(clock.getAsLong() - began);
  }

  private synchronized Round takeDirty() {
    var round = new Round(operations, bytes);
    lastPages.clear();
    operations = 0;
    bytes = 0;
    return round;
  }

  private void finishInBackground() {
    try {
      finishRound();
    } catch (StorageException.Unavailable _) {
      // The store has stopped, and reports the cause to its next caller.
    }
  }

  private void finishRound() throws StorageException.Unavailable {
    running.lock();
    try {
      health.requireServing(); // after a failed flush, another might succeed without the lost pages
      var round = unfinished;
      if (round != null) {
        unfinished = null;
        measure(files.get(ExtentStoreFileType.DATA)::flush);
        measure(files.get(ExtentStoreFileType.CHECKSUMS)::flush);
        measure(files.get(ExtentStoreFileType.METADATA)::flush);
        adapt(round, flushNanos.getAndSet(0));
      }
    } catch (IOException | RuntimeException e) {
      throw health.fail(e);
    } finally {
      running.unlock();
    }
  }

  private synchronized void adapt(Round round, long tookNanos) {
    long now = clock.getAsLong();
    operationLimit.record(round.operations(), tookNanos, now);
    byteLimit.record(round.bytes(), tookNanos, now);
  }
}
