package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterTimeouts;

/// The accumulated time that a gateway has waited for a replica.
///
/// @param slowNanos the part spent in waits of 100 ms or more
record ReplicaLatency(long nanos, long slowNanos) {
  static final ReplicaLatency NONE = new ReplicaLatency(0, 0);

  /// Adds one wait.
  ReplicaLatency plus(long waitNanos, ClusterTimeouts timings) {
    boolean slow = isSlow(waitNanos, timings);
    return new ReplicaLatency(nanos + waitNanos, slowNanos + (slow ? waitNanos : 0));
  }

  static boolean isSlow(long waitNanos, ClusterTimeouts timings) {
    return waitNanos >= timings.replica().toNanos() / 20;
  }
}
