package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.Timings;

/// How long a gateway has waited for the answers of a replica.
///
/// @param slowNanos the part of it that was in waits of a tenth of a second or more
record Waits(long nanos, long slowNanos) {
  static final Waits NONE = new Waits(0, 0);

  /// With one more wait.
  Waits and(long waitNanos, Timings timings) {
    boolean slow = waitNanos >= timings.replica().toNanos() / 20;
    return new Waits(nanos + waitNanos, slowNanos + (slow ? waitNanos : 0));
  }
}
