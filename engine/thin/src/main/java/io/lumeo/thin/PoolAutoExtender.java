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
final class PoolAutoExtender {
  static final Duration INITIAL_BACKOFF = Duration.ofSeconds(1);
  static final Duration MAX_BACKOFF = Duration.ofSeconds(30);

  private final PoolState pool;
  private final PoolClock clock;
  private final FreeSpaceManager.DataExtender extender;

  /// The last failure and the options at that time, or null.
  private @Nullable Failure failure;

  /// The timer that ends the current backoff, if any.
  private PoolClock.@Nullable ScheduledTask retry;

  /// Identifies the current backoff, so that a timer canceled too late cannot end the next one.
  private long backoffGeneration;

  private Duration backoff = INITIAL_BACKOFF;

  private record Failure(AutoExtendConfig extension, String reason) {}

  PoolAutoExtender(PoolState pool, PoolClock clock, FreeSpaceManager.DataExtender extender) {
    this.pool = pool;
    this.clock = clock;
    this.extender = extender;
  }

  /// Returns whether an extension is allowed now. Requires the metadata lock.
  boolean isDue() {
    return nextStep() != null;
  }

  /// Extends by one step, if still allowed. The caller must hold no locks.
  void extend() {
    var step = nextStepWithLock();
    if (step == null) {
      return;
    }
    try {
      extender.extendTo(step.toBytes());
    } catch (IOException e) {
      onFailure(new Failure(step.extension(), String.valueOf(e.getMessage())));
    }
  }

  private @Nullable Step nextStepWithLock() {
    pool.lock();
    try {
      return nextStep();
    } finally {
      pool.unlock();
    }
  }

  private record Step(AutoExtendConfig extension, long toBytes) {}

  private @Nullable Step nextStep() {
    var extension = pool.options().autoExtension();
    if (extension == null || pool.mode() == PoolMode.READ_ONLY || pool.mode() == PoolMode.FAIL) {
      return null;
    }
    if (failure != null && !failure.extension().equals(extension)) {
      resetBackoff();
    }
    long current = pool.metadata().dataBlocks();
    long step = Math.ceilDiv(extension.stepBytes(), pool.dataBlockBytes);
    long target = Math.min(current + step, extension.maximumBytes() / pool.dataBlockBytes);
    return target <= current || retry != null
        ? null
        : new Step(extension, target * pool.dataBlockBytes);
  }

  private void onFailure(Failure current) {
    pool.lock();
    try {
      if (pool.isClosed()) {
        return; // closing caused the failure, and no writer is waiting
      }
      if (!current.equals(failure)) {
        failure = current;
        pool.events.add(new PoolEvent.ExtensionFailed(current.reason()));
      }
      long generation = ++backoffGeneration;
      retry = clock.schedule(backoff, () -> endBackoff(generation));
      var doubled = backoff.multipliedBy(2);
      backoff = doubled.compareTo(MAX_BACKOFF) < 0 ? doubled : MAX_BACKOFF;
    } finally {
      pool.unlock();
    }
  }

  private void endBackoff(long generation) {
    pool.lock();
    try {
      if (generation == backoffGeneration) {
        retry = null;
        pool.signalChange();
      }
    } finally {
      pool.unlock();
    }
  }

  /// Allows an immediate retry, whose failure is reported again. Requires the metadata lock.
  void resetBackoff() {
    failure = null;
    backoff = INITIAL_BACKOFF;
    if (retry != null) {
      retry.cancel();
      retry = null;
    }
  }
}
