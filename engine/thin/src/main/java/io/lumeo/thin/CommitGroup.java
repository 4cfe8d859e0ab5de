package io.lumeo.thin;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/// The callers that share one group commit: its leader, and those that join before it starts.
/// Thread-safe.
final class CommitGroup {
  private final AtomicInteger size = new AtomicInteger(1);
  private final CompletableFuture<Boolean> gathered = new CompletableFuture<>();
  private final CompletableFuture<Boolean> durable = new CompletableFuture<>();
  private volatile int wantedSize = Integer.MAX_VALUE;

  int size() {
    return size.get();
  }

  /// Waits for the end of the commit; returns whether it succeeded.
  boolean join() {
    if (size.incrementAndGet() >= wantedSize) {
      gathered.complete(true);
    }
    return durable.join();
  }

  /// Blocks the leader until the group has `members` callers, for at most `limit`.
  void gather(int members, Duration limit, PoolClock clock) {
    wantedSize = members;
    if (size.get() < members && limit.isPositive()) {
      var timeout = clock.schedule(limit, () -> gathered.complete(false));
      if (gathered.join()) {
        timeout.cancel();
      }
    }
  }

  /// Wakes all callers that joined.
  void end(boolean succeeded) {
    durable.complete(succeeded);
  }
}
