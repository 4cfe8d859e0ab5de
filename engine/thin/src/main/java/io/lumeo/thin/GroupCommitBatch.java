package io.lumeo.thin;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/// The callers that share one group commit: its leader, and those that join before it starts.
/// Thread-safe.
final class GroupCommitBatch {
  private final AtomicInteger size = new AtomicInteger(1);
  private final CompletableFuture<Boolean> filled = new CompletableFuture<>();
  private final CompletableFuture<Boolean> durable = new CompletableFuture<>();
  private volatile int targetSize = Integer.MAX_VALUE;

  int size() {
    return size.get();
  }

  /// Waits for the end of the commit; returns whether it succeeded.
  boolean join() {
    if (size.incrementAndGet() >= targetSize) {
      filled.complete(true);
    }
    return durable.join();
  }

  /// Blocks the leader until the group has `members` callers, for at most `limit`.
  void awaitMembers(int members, Duration limit, PoolClock clock) {
    targetSize = members;
    if (size.get() < members && limit.isPositive()) {
      clock.await(filled, limit);
    }
  }

  /// Wakes all callers that joined.
  void complete(boolean succeeded) {
    durable.complete(succeeded);
  }
}
