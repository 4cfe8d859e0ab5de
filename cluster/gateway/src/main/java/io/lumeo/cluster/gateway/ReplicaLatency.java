package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterTimeouts;

/// The accumulated time that a gateway has waited for a replica.
///
/// @param nanos the time with requests pending, answered or not, also those held by flow control
/// @param slowNanos the total of the replies that took 100 ms or more
record ReplicaLatency(long nanos, long slowNanos) {
  static boolean isSlow(long waitNanos, ClusterTimeouts timings) {
    return waitNanos >= timings.replica().toNanos() / 20;
  }
}
