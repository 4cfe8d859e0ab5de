package io.lumeo.block;

import java.time.Duration;

/// The rate limiter of volumes, backups and repair. It only computes delays, so that both threads
/// and event loops can use it.
///
/// A reservation always succeeds, and may leave the bucket in debt. Callers therefore pass in
/// order, and an amount may exceed the burst. Times are on the scale of [System#nanoTime].
/// Thread-safe.
public final class TokenBucket {
  private final long ratePerSecond;
  private final long burstNanos;

  /// When the bucket was empty, or will be out of debt.
  private long emptyAtNanos;

  /// Creates a bucket.
  ///
  /// @param ratePerSecond in any unit; 0 for no limit
  /// @param burst how much unused time can be made up for
  /// @param emptyAtNanos the time from which it fills
  public TokenBucket(long ratePerSecond, Duration burst, long emptyAtNanos) {
    this.ratePerSecond = ratePerSecond;
    this.burstNanos = burst.toNanos();
    this.emptyAtNanos = emptyAtNanos;
  }

  /// The rate; 0 for no limit.
  public long ratePerSecond() {
    return ratePerSecond;
  }

  /// Takes `amount` tokens, and returns the nanoseconds that the caller must wait, or 0.
  public synchronized long reserve(long amount, long nowNanos) {
    if (ratePerSecond <= 0) {
      return 0;
    }
    long delayNanos =
        Math.max(emptyAtNanos - nowNanos, -burstNanos) + (long) (amount * 1e9 / ratePerSecond);
    emptyAtNanos = nowNanos + delayNanos;
    return Math.max(0, delayNanos);
  }

  /// Whether the whole burst is available.
  public synchronized boolean isFull(long nowNanos) {
    return nowNanos - emptyAtNanos >= burstNanos;
  }
}
