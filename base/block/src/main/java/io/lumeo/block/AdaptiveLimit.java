package io.lumeo.block;

import java.time.Duration;

/// A limit on outstanding work that follows what a disk or link finishes within a target time.
///
/// The rule is that of FAST TCP (Wei et al., 2006): the measured rate times the target, plus a
/// constant, which makes senders that share a resource converge to equal shares. As in TCP's slow
/// start, the limit begins at its minimum, rises to at most twice the amount that was tried, and
/// starts over after an idle period.
///
/// Amounts are in any one unit, and times are in monotonic nanoseconds. Not thread-safe.
public final class AdaptiveLimit {
  private static final long IDLE_NANOS = Duration.ofSeconds(5).toNanos();

  private final long min;
  private final long max;
  private final long targetNanos;
  private long limit;
  private long measuredNanos;

  /// Creates a limit that stays between `min` and `max`, which must be positive.
  public AdaptiveLimit(long min, long max, Duration target) {
    this.min = min;
    this.max = max;
    this.targetNanos = target.toNanos();
    this.limit = min;
  }

  /// Returns the current limit.
  public long get(long nowNanos) {
    return nowNanos - measuredNanos > IDLE_NANOS ? min : limit;
  }

  /// Records that `amount` of work was finished in `tookNanos`.
  public void record(long amount, long tookNanos, long nowNanos) {
    long before = get(nowNanos);
    double factor = Math.min(2, (double) targetNanos / Math.max(1, tookNanos));
    long estimate = Math.min(max, min + (long) (amount * factor));
    // A little work that finished in time says nothing about a higher limit.
    if (tookNanos > targetNanos || 2 * amount >= before) {
      limit = tookNanos > targetNanos ? estimate : Math.max(before, estimate);
      measuredNanos = nowNanos;
    }
  }
}
