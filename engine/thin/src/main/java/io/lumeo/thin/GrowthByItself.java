package io.lumeo.thin;

import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Extends the data device automatically, in steps, if the pool's options allow it.
///
/// A failed step (for example on a full disk) is reported once and retried with exponential
/// backoff, because writers that wait for space check often and would repeat the failure each time.
/// An option change or a manual extension ends the backoff.
///
/// All state is guarded by the metadata lock. A step does disk I/O and runs without the lock.
final class GrowthByItself {
  static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
  static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);

  private final PoolState pool;
  private final PoolClock clock;
  private final SpaceQueue.Growth growth;

  /// The last failure and the options at that time, or null.
  private @Nullable Failure failure;

  /// The timer that ends the current backoff, if any.
  private PoolClock.@Nullable Scheduled retry;

  /// Identifies the current backoff, so that a timer canceled too late cannot end the next one.
  private long pauses;

  private Duration pause = FIRST_PAUSE;

  private record Failure(AutoExtension extension, String reason) {}

  GrowthByItself(PoolState pool, PoolClock clock, SpaceQueue.Growth growth) {
    this.pool = pool;
    this.clock = clock;
    this.growth = growth;
  }

  /// Returns whether an extension is allowed now. Requires the metadata lock.
  boolean isDue() {
    return next() != null;
  }

  /// Extends by one step, if still allowed. The caller must hold no locks.
  void grow() {
    var step = nextNow();
    if (step == null) {
      return;
    }
    try {
      growth.growTo(step.toBytes());
    } catch (IOException e) {
      failed(new Failure(step.extension(), String.valueOf(e.getMessage())));
    }
  }

  private @Nullable Step nextNow() {
    pool.lock();
    try {
      return next();
    } finally {
      pool.unlock();
    }
  }

  private record Step(AutoExtension extension, long toBytes) {}

  private @Nullable Step next() {
    var extension = pool.options().autoExtension();
    if (extension == null || pool.mode() == PoolMode.READ_ONLY || pool.mode() == PoolMode.FAIL) {
      return null;
    }
    if (failure != null && !failure.extension().equals(extension)) {
      forgetFailure();
    }
    long now = pool.metadata().dataBlocks();
    long step = Math.ceilDiv(extension.stepBytes(), pool.dataBlockBytes);
    long wanted = Math.min(now + step, extension.maximumBytes() / pool.dataBlockBytes);
    return wanted <= now || retry != null
        ? null
        : new Step(extension, wanted * pool.dataBlockBytes);
  }

  private void failed(Failure now) {
    pool.lock();
    try {
      if (pool.isClosed()) {
        return; // closing caused the failure, and no writer is waiting
      }
      if (!now.equals(failure)) {
        failure = now;
        pool.events.add(new PoolEvent.ExtensionFailed(now.reason()));
      }
      long begun = ++pauses;
      retry = clock.schedule(pause, () -> endPause(begun));
      var doubled = pause.multipliedBy(2);
      pause = doubled.compareTo(LONGEST_PAUSE) < 0 ? doubled : LONGEST_PAUSE;
    } finally {
      pool.unlock();
    }
  }

  private void endPause(long begun) {
    pool.lock();
    try {
      if (begun == pauses) {
        retry = null;
        pool.noteChange();
      }
    } finally {
      pool.unlock();
    }
  }

  /// Allows an immediate retry, whose failure is reported again. Requires the metadata lock.
  void forgetFailure() {
    failure = null;
    pause = FIRST_PAUSE;
    if (retry != null) {
      retry.cancel();
      retry = null;
    }
  }
}
