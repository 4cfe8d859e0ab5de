package io.lumeo.nbd.server;

/// A moving average of a device's read latency, used to distinguish cached reads from disk reads.
///
/// Concurrent updates may be lost, which is acceptable for an estimate.
final class ReadLatencyEstimator {
  /// Below this latency, a read is faster than waking a worker.
  private static final long FAST_NANOS = 40_000;

  private static final long UNKNOWN_NANOS = 10 * FAST_NANOS;
  private static final int WEIGHT_SHIFT = 3;

  private volatile long averageNanos = UNKNOWN_NANOS;

  boolean isFast() {
    return averageNanos < FAST_NANOS;
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // see the class comment
  void record(long nanos) {
    averageNanos += (nanos - averageNanos) >> WEIGHT_SHIFT;
  }
}
