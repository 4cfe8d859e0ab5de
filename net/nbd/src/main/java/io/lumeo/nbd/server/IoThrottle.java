package io.lumeo.nbd.server;

import io.lumeo.block.IoLimits;
import io.lumeo.block.TokenBucket;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// Enforces the [IoLimits] of a server's volumes. All connections to a volume share its buckets,
/// under whatever name they opened it, and reconnecting does not refill them. Thread-safe.
public final class IoThrottle {
  /// An idle volume can use this much of its rate at once.
  static final Duration BURST = Duration.ofSeconds(1);

  /// The most that one connection reserves at a time.
  static final int SLICE_BYTES = 256 << 10;

  /// How soon a waiting request notices a new limit or the end of its connection.
  private static final long RECHECK_NANOS = Duration.ofMillis(50).toNanos();

  private record Buckets(IoLimits limits, TokenBucket requests, TokenBucket bytes) {}

  private final Map<String, Buckets> byVolume = new ConcurrentHashMap<>();
  private final LongSupplier clock;

  IoThrottle(LongSupplier clock) {
    this.clock = clock;
  }

  /// Charges requests and bytes, and returns the nanoseconds to wait.
  long reserve(String volume, IoLimits limits, int requests, long lengthBytes) {
    long now = clock.getAsLong();
    var buckets =
        byVolume.compute(
            volume,
            (_, old) -> old != null && old.limits.equals(limits) ? old : fullBuckets(limits, now));
    return Math.max(
        requests == 0 ? 0 : buckets.requests.reserve(requests, now),
        buckets.bytes.reserve(lengthBytes, now));
  }

  /// Waits for the delay, or until `isObsolete` holds, and reports the time as it passes.
  void await(long delayNanos, BooleanSupplier isObsolete, LongConsumer waitedNanos) {
    long now = clock.getAsLong();
    long deadline = now + delayNanos;
    while (deadline - now > 0 && !isObsolete.getAsBoolean()) {
      LockSupport.parkNanos(this, Math.min(deadline - now, RECHECK_NANOS));
      long before = now;
      now = clock.getAsLong();
      waitedNanos.accept(now - before);
    }
  }

  /// Forgets full buckets, which are the same as new ones.
  void removeIdle() {
    long now = clock.getAsLong();
    byVolume
        .values()
        .removeIf(buckets -> buckets.requests.isFull(now) && buckets.bytes.isFull(now));
  }

  private static Buckets fullBuckets(IoLimits limits, long nowNanos) {
    long emptyAt = nowNanos - BURST.toNanos();
    return new Buckets(
        limits,
        new TokenBucket(limits.maxIops(), BURST, emptyAt),
        new TokenBucket(limits.maxBytesPerSecond(), BURST, emptyAt));
  }
}
