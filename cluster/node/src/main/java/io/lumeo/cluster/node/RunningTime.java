package io.lumeo.cluster.node;

import io.lumeo.cluster.protocol.Timings;
import java.util.function.LongSupplier;

/// A clock in nanoseconds that leaves out the times in which its process stood still, as in a long
/// garbage collection on a busy machine. Running nodes read it at least once a heartbeat, so a
/// longer gap between two readings counts as one heartbeat.
///
/// Only for a cluster whose masters are in this process too: a gateway with this clock would
/// outlive its lease at masters with another. Thread-safe.
final class RunningTime implements LongSupplier {
  private static final long LONGEST_GAP_NANOS = Timings.STANDARD.heartbeat().toNanos();

  private final LongSupplier real;
  private long readNanos;
  private long lostNanos;

  RunningTime(LongSupplier real) {
    this.real = real;
    this.readNanos = real.getAsLong();
  }

  @Override
  public synchronized long getAsLong() {
    long now = real.getAsLong();
    lostNanos += Math.max(0, now - readNanos - LONGEST_GAP_NANOS);
    readNanos = now;
    return now - lostNanos;
  }
}
