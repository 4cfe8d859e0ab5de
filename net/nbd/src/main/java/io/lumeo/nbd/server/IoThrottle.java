package io.lumeo.nbd.server;

import io.lumeo.block.IoLimits;
import io.lumeo.block.TokenBucket;
import io.lumeo.block.stats.IoRecorder;
import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.protocol.NbdProtocol;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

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

  /// Returns what a request has to pay before it starts.
  ///
  /// @param io records its wait as it passes
  Charge charge(String volume, NbdRequest request, IoRecorder io) {
    return new Charge(volume, request, io);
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

  /// The unpaid part of one request. A large one pays in slices, so that other connections can pass
  /// it. Not thread-safe.
  final class Charge {
    private final String volume;
    private final IoRecorder io;
    private int requests;
    private long leftBytes;

    /// The limits of the current wait; null if there is none.
    private @Nullable IoLimits awaited;

    private long checkedNanos;
    private long dueNanos;

    private Charge(String volume, NbdRequest request, IoRecorder io) {
      this.volume = volume;
      this.io = io;
      var command = request.command;
      requests = command == NbdCommand.FLUSH || command == NbdCommand.BLOCK_STATUS ? 0 : 1;
      boolean transfers =
          command == NbdCommand.READ
              || command == NbdCommand.WRITE
              || request.has(NbdProtocol.CMD_FLAG_NO_HOLE);
      leftBytes = transfers ? request.lengthBytes : 0;
    }

    /// Pays what is due under the current limits. Returns the nanoseconds until the next call, or 0
    /// if the request may start.
    long pay(IoLimits limits) {
      long now = clock.getAsLong();
      if (awaited != null) {
        io.recordThrottled(now - checkedNanos);
      }
      checkedNanos = now;
      while (!limits.equals(awaited) || now - dueNanos >= 0) {
        if (requests == 0 && leftBytes == 0) {
          awaited = null;
          return 0;
        }
        long sliceBytes = Math.min(leftBytes, SLICE_BYTES);
        dueNanos = now + reserve(volume, limits, requests, sliceBytes);
        awaited = limits;
        requests = 0;
        leftBytes -= sliceBytes;
      }
      return Math.min(dueNanos - now, RECHECK_NANOS);
    }
  }
}
