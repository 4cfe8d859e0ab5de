package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.EventLoop;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// A non-blocking limiter of bytes per second.
final class AsyncRateLimiter {
  /// The maximum credit for unused time. Without it, late timers would lower the rate.
  private static final long BURST_NANOS = 20_000_000;

  private record Waiter(CompletableFuture<Ack> granted) {}

  private final EventLoop loop;
  private final Map<Waiter, EventLoop.Timer> waiting = new LinkedHashMap<>();
  private long bytesPerSecond;
  private long nextFreeNanos;

  AsyncRateLimiter(EventLoop loop) {
    this.loop = loop;
    this.nextFreeNanos = loop.nanos();
  }

  /// Sets the rate; 0 is no limit. A change ends all waits: at the old rate they may last for days.
  void setRate(long newBytesPerSecond) {
    if (bytesPerSecond != newBytesPerSecond) {
      bytesPerSecond = newBytesPerSecond;
      nextFreeNanos = loop.nanos();
      waiting.forEach((wait, timer) -> {
        timer.cancel();
        loop.schedule(Duration.ZERO, () -> wait.granted().complete(Ack.OK));
      });
      waiting.clear();
    }
  }

  /// Completes when the rate permits these and all earlier bytes.
  CompletableFuture<Ack> acquire(long bytes) {
    if (bytesPerSecond <= 0) {
      return FutureCombinators.done();
    }
    long now = loop.nanos();
    long wait =
        Math.max(nextFreeNanos - now, -BURST_NANOS) + bytes * 1_000_000_000 / bytesPerSecond;
    nextFreeNanos = now + wait;
    if (wait <= 0) {
      return FutureCombinators.done();
    }
    var granted = new CompletableFuture<Ack>();
    Runnable end =
        () -> {
          waiting.remove(new Waiter(granted));
          granted.complete(Ack.OK);
        };
    waiting.put(new Waiter(granted), loop.schedule(Duration.ofNanos(wait), end));
    return granted;
  }
}
