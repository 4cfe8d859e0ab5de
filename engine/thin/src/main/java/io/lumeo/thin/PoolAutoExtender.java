package io.lumeo.thin;

import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.Superblock;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Extends the data or the metadata device automatically, in steps, if the pool's options allow it.
///
/// A failed step (for example on a full disk) is reported once and retried with exponential
/// backoff, because writers that wait for space check often and would repeat the failure each time.
/// An option change or a manual extension ends the backoff.
///
/// All state is guarded by the metadata lock. A step does disk I/O and runs without the lock.
final class PoolAutoExtender {
  static final Duration INITIAL_BACKOFF = Duration.ofSeconds(1);
  static final Duration MAX_BACKOFF = Duration.ofSeconds(30);

  /// The device that is extended.
  enum Target {
    DATA,
    METADATA
  }

  private final Target target;
  private final PoolState pool;
  private final PoolClock clock;
  private final FreeSpaceManager.DeviceExtender extender;

  /// The last failure and the options at that time, or null.
  private @Nullable Failure failure;

  /// The timer that ends the current backoff, if any.
  private PoolClock.@Nullable ScheduledTask retry;

  /// Identifies the current backoff, so that a timer canceled too late cannot end the next one.
  private long backoffGeneration;

  private Duration backoff = INITIAL_BACKOFF;

  private record Failure(AutoExtendConfig extension, String reason) {}

  PoolAutoExtender(
      Target target, PoolState pool, PoolClock clock, FreeSpaceManager.DeviceExtender extender) {
    this.target = target;
    this.pool = pool;
    this.clock = clock;
    this.extender = extender;
  }

  /// Returns whether an extension is allowed now. Requires the metadata lock.
  boolean isDue() {
    return nextStep() != null;
  }

  /// Returns whether free space is low and an extension is allowed. Requires the metadata lock.
  boolean isNeeded() {
    var extension = pool.options().autoExtension();
    return extension != null && isLow(extension) && isDue();
  }

  private boolean isLow(AutoExtendConfig extension) {
    var metadata = pool.metadata();
    if (target == Target.METADATA) {
      return extension
          .metadataStep()
          .isReached(metadata.blocksLeftForChanges(), metadata.metadataBlocks());
    }
    long mark = pool.options().lowWaterBlocks();
    return switch (extension.step()) {
      case AutoExtendConfig.Fixed _ -> mark > 0 && metadata.freeDataBlocks() <= mark;
      case AutoExtendConfig.Proportional step ->
          step.isReached(metadata.freeDataBlocks(), metadata.dataBlocks());
    };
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
    boolean isData = target == Target.DATA;
    long blockBytes = isData ? pool.dataBlockBytes : Superblock.BLOCK_BYTES;
    long current = isData ? pool.metadata().dataBlocks() : pool.metadata().metadataBlocks();
    long maximum = (isData ? extension.maximumBytes() : PoolMetadata.maxBytes()) / blockBytes;
    var step = isData ? extension.step() : extension.metadataStep();
    long next =
        Math.min(current + Math.ceilDiv(step.bytesAt(current * blockBytes), blockBytes), maximum);
    return next <= current || retry != null ? null : new Step(extension, next * blockBytes);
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
    allowRetry();
  }

  /// Ends the current backoff early. Requires the metadata lock.
  void allowRetry() {
    if (retry != null) {
      retry.cancel();
      retry = null;
    }
  }
}
