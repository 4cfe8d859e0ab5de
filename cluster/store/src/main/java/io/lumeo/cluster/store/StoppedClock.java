package io.lumeo.cluster.store;

import io.lumeo.thin.PoolClock;
import java.time.Duration;
import java.time.Instant;

/// The clock of a store's pool. It stands still, so that the pool never commits from a thread of
/// its own: half of such a commit could be in one batch of the journal, and half in the next.
final class StoppedClock implements PoolClock {
  @Override
  public Instant now() {
    return Instant.EPOCH;
  }

  @Override
  public Scheduled schedule(Duration delay, Runnable action) {
    return () -> {};
  }
}
