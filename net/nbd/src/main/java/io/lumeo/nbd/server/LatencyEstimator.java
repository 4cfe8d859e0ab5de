package io.lumeo.nbd.server;

/// A moving average of the latency of one kind of blocking call, which decides where the next one
/// runs.
///
/// Concurrent updates may be lost, which is acceptable for an estimate.
final class LatencyEstimator {
  /// Below this latency, a call is faster than waking a worker.
  private static final long FAST_NANOS = 40_000;

  /// Below this latency, few calls make their loop change threads.
  private static final long BRIEF_NANOS = 500_000;

  private static final int WEIGHT_SHIFT = 3;

  private volatile long averageNanos = 10 * FAST_NANOS;

  boolean isFast() {
    return averageNanos < FAST_NANOS;
  }

  boolean isBrief() {
    return averageNanos < BRIEF_NANOS;
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // see the class comment
  void record(long nanos) {
    averageNanos += (nanos - averageNanos) >> WEIGHT_SHIFT;
  }
}
