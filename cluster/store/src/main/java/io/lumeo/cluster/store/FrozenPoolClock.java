package io.lumeo.cluster.store;

import io.lumeo.thin.PoolClock;
import java.time.Duration;
import java.time.Instant;

/// A pool clock that never advances, so that the pool never commits in the background. Such a
/// commit could be split across two journal batches.
final class FrozenPoolClock implements PoolClock {
  @Override
  public Instant now() {
    return Instant.EPOCH;
  }

  @Override
  public ScheduledTask schedule(Duration delay, Runnable action) {
    return () -> {};
  }
}
