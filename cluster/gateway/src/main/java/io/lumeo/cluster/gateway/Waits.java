package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.Timings;

/// The accumulated time that a gateway has waited for a replica.
///
/// @param slowNanos the part spent in waits of 100 ms or more
record Waits(long nanos, long slowNanos) {
  static final Waits NONE = new Waits(0, 0);

  /// Adds one wait.
  Waits and(long waitNanos, Timings timings) {
    boolean slow = waitNanos >= timings.replica().toNanos() / 20;
    return new Waits(nanos + waitNanos, slowNanos + (slow ? waitNanos : 0));
  }
}
