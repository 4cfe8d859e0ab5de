package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// A non-blocking limiter of bytes per second.
final class RateLimit {
  /// The maximum credit for unused time. Without it, late timers would lower the rate.
  private static final long BURST_NANOS = 20_000_000;

  private record Wait(CompletableFuture<Done> paid) {}

  private final EventLoop loop;
  private final Map<Wait, EventLoop.Timer> waiting = new LinkedHashMap<>();
  private long bytesPerSecond;
  private long paidUntilNanos;

  RateLimit(EventLoop loop) {
    this.loop = loop;
    this.paidUntilNanos = loop.nanos();
  }

  /// Sets the rate; 0 is no limit. A change ends all waits: at the old rate they may last for days.
  void set(long newBytesPerSecond) {
    if (bytesPerSecond != newBytesPerSecond) {
      bytesPerSecond = newBytesPerSecond;
      paidUntilNanos = loop.nanos();
      waiting.forEach((wait, timer) -> {
        timer.cancel();
        loop.schedule(Duration.ZERO, () -> wait.paid().complete(Done.DONE));
      });
      waiting.clear();
    }
  }

  /// Completes when the rate permits these and all earlier bytes.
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
    Runnable end =
        () -> {
          waiting.remove(new Wait(paid));
          paid.complete(Done.DONE);
        };
    waiting.put(new Wait(paid), loop.schedule(Duration.ofNanos(wait), end));
    return paid;
  }
}
