package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// Paces work to so many bytes a second.
final class RateLimit {
  /// So much unused time is credited, or timers that fire late would lower the rate.
  private static final long BURST_NANOS = 20_000_000;

  private final EventLoop loop;
  private long bytesPerSecond;
  private long paidUntilNanos;

  RateLimit(EventLoop loop) {
    this.loop = loop;
    this.paidUntilNanos = loop.nanos();
  }

  /// Sets the rate; 0 is no limit.
  void set(long newBytesPerSecond) {
    if (bytesPerSecond != newBytesPerSecond) {
      bytesPerSecond = newBytesPerSecond;
      paidUntilNanos = loop.nanos();
    }
  }

  /// Completes when these bytes, and all before, have had their time.
  CompletableFuture<Done> take(long bytes) {

    if (bytesPerSecond <= 0) {
      return Steps.done();
    }
    long now = loop.nanos();
    long wait =
        Math.max(paidUntilNanos - now, -BURST_NANOS) + bytes * 1_000_000_000 / bytesPerSecond;
    paidUntilNanos = now + wait;
    if (wait <= 0) {
      return Steps.done();
    }
    var paid = new CompletableFuture<Done>();
    loop.schedule(Duration.ofNanos(wait), () -> paid.complete(Done.DONE));
    return paid;
  }
}
