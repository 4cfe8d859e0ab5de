package io.lumeo.cluster.datanode;

import io.lumeo.block.TokenBucket;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.EventLoop;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// Makes the tasks of an event loop wait for one [TokenBucket] of bytes.
final class AsyncRateLimiter {
  /// The maximum credit for unused time. Without it, late timers would lower the rate.
  private static final Duration BURST = Duration.ofMillis(20);

  private record Waiter(CompletableFuture<Ack> granted) {}

  private final EventLoop loop;
  private final Map<Waiter, EventLoop.Timer> waiting = new LinkedHashMap<>();
  private TokenBucket bucket;

  AsyncRateLimiter(EventLoop loop) {
    this.loop = loop;
    this.bucket = new TokenBucket(0, BURST, loop.nanos());
  }

  /// Sets the rate; 0 is no limit. A change ends all waits: at the old rate they may last for days.
  void setRate(long newBytesPerSecond) {
    if (bucket.ratePerSecond() != newBytesPerSecond) {
      bucket = new TokenBucket(newBytesPerSecond, BURST, loop.nanos());
      waiting.forEach((wait, timer) -> {
        timer.cancel();
        loop.schedule(Duration.ZERO, () -> wait.granted().complete(Ack.OK));
      });
      waiting.clear();
    }
  }

  /// Completes when the rate permits these and all earlier bytes.
  CompletableFuture<Ack> acquire(long bytes) {
    long wait = bucket.reserve(bytes, loop.nanos());
    if (wait == 0) {
      return ClusterFutures.done();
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
