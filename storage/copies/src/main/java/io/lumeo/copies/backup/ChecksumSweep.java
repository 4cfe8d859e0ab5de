package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.content.VerifiedStep;

/// Has a pool verify its stored data against its own checksums, in steps that follow a rate limit.
record ChecksumSweep(
    StorageSystem system, Pool pool, RateLimiter limiter, ProgressMonitor progress) {
  /// A pool without a server is locked for one step.
  private static final int MAX_STEP_BYTES = 256 << 20;

  private static final int MIN_STEP_BYTES = 64 << 10;

  /// Repairs the damage that the pool knows of.
  @FunctionalInterface
  interface Repair {
    void run() throws StorageException;
  }

  /// Returns the totals of all steps.
  ///
  /// @param offset in the pool's data; 0 for all of it
  /// @param repair runs after each step, so that damage need not wait for the end of the sweep
  VerifiedStep run(long offset, Repair repair) throws StorageException {
    int stepBytes = Math.clamp(limiter.bytesPerSecond(), MIN_STEP_BYTES, MAX_STEP_BYTES);
    var totals = new VerifiedStep(offset, 0, 0, 0, 0);
    for (var next = totals.nextOffset(); next != null; next = totals.nextOffset()) {
      long at = next;
      long leftBytes = Math.max(0, pool.data().usedBytes() - totals.readBytes());
      var step =
          ThrottledRead.run(
              limiter,
              progress,
              Math.min(stepBytes, leftBytes),
              () -> verify(at, stepBytes, repair));
      totals =
          new VerifiedStep(
              step.nextOffset(),
              totals.verifiedBytes() + step.verifiedBytes(),
              totals.damagedBytes() + step.damagedBytes(),
              totals.uncheckedBytes() + step.uncheckedBytes(),
              totals.unlistedBytes() + step.unlistedBytes());
      progress.report(
          "verify the checksums",
          totals.readBytes(),
          Math.max(totals.readBytes(), pool.data().usedBytes()));
    }
    return totals;
  }

  /// Repeats a step as long as repairs make space for the damage that the pool could not record.
  private VerifiedStep verify(long offset, int stepBytes, Repair repair) throws StorageException {
    var step = system.scrub().verify(pool.uuid(), offset, stepBytes);
    repair.run();
    for (long before = Long.MAX_VALUE;
        step.unlistedBytes() > 0 && step.unlistedBytes() < before; ) {
      before = step.unlistedBytes();
      step = system.scrub().verify(pool.uuid(), offset, stepBytes);
      repair.run();
    }
    return step;
  }
}
