package io.lumeo.cluster.node;

import io.lumeo.cluster.protocol.ClusterTimeouts;
import java.util.function.LongSupplier;

/// A nanosecond clock that excludes process pauses, such as long garbage collections. Running nodes
/// read it at least once per heartbeat, so a longer gap counts as one heartbeat interval.
///
/// Safe only if the masters run in the same process: otherwise a gateway could outlive its lease.
/// Thread-safe.
final class PauseExcludingClock implements LongSupplier {
  private static final long MAX_GAP_NANOS = ClusterTimeouts.STANDARD.heartbeat().toNanos();

  private final LongSupplier real;
  private long readNanos;
  private long pausedNanos;

  PauseExcludingClock(LongSupplier real) {
    this.real = real;
    this.readNanos = real.getAsLong();
  }

  @Override
  public synchronized long getAsLong() {
    long now = real.getAsLong();
    pausedNanos += Math.max(0, now - readNanos - MAX_GAP_NANOS);
    readNanos = now;
    return now - pausedNanos;
  }
}
