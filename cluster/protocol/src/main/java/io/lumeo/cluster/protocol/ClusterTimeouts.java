package io.lumeo.cluster.protocol;

import java.time.Duration;

/// The timeouts and intervals of a cluster.
///
/// @param heartbeat how often a datanode or gateway reports to the leader
/// @param suspect the time without a heartbeat after which a datanode is probed, directly and
///   through a peer
/// @param down the time without a response after which a datanode that failed the probes is
///   declared down
/// @param lease how long a gateway may read, measured from when it sent the renewal
/// @param replica how long a gateway waits for a replica that lags behind the others
/// @param scan how often the masters run the space scan and garbage collection
public record ClusterTimeouts(
    Duration heartbeat,
    Duration suspect,
    Duration down,
    Duration lease,
    Duration replica,
    Duration scan) {
  public static final ClusterTimeouts STANDARD =
      new ClusterTimeouts(
          Duration.ofMillis(500),
          Duration.ofSeconds(3),
          Duration.ofSeconds(5),
          Duration.ofSeconds(3),
          Duration.ofSeconds(2),
          Duration.ofSeconds(5));

  /// The latency at which flow control keeps a saturated disk or link, far below [#replica].
  public Duration targetLatency() {
    return replica.dividedBy(8);
  }

  /// Returns a copy with another heartbeat interval.
  public ClusterTimeouts withHeartbeat(Duration heartbeat) {
    return new ClusterTimeouts(heartbeat, suspect, down, lease, replica, scan);
  }
}
