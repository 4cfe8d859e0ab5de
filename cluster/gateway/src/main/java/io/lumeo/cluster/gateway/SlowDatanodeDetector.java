package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterTimeouts;
import java.util.HashMap;
import java.util.Map;

/// Detects datanodes that respond so slowly that they delay every write.
///
/// A datanode is slow if its slow replies took more than half of the last few seconds, and eight
/// times as long as the other replicas took for the same writes. This excludes a single pause and a
/// load that slows all replicas. Latency is aggregated over all extents, because random writes
/// touch each only occasionally.
final class SlowDatanodeDetector {
  private static final int RATIO = 8;

  /// Totals decay by 1/N per heartbeat, so they cover about N heartbeats.
  private static final int DECAY_BEATS = 8;

  private static final class LatencyTotals {
    long slowNanos;
    long othersNanos;

    /// Like `slowNanos`, but capped at one heartbeat interval per heartbeat.
    long filledNanos;

    long currentBeatNanos;
  }

  private final long beatNanos;
  private final Map<String, LatencyTotals> byDatanode = new HashMap<>();

  SlowDatanodeDetector(ClusterTimeouts timings) {
    this.beatNanos = timings.heartbeat().toNanos();
  }

  /// Records the latency of one extent's replica and returns whether to evict it.
  ///
  /// @param othersNanos the latency of the slowest other replica in the same period
  boolean recordAndCheck(String datanode, ReplicaLatency waits, long othersNanos) {
    var totals = byDatanode.computeIfAbsent(datanode, _ -> new LatencyTotals());
    totals.slowNanos += waits.slowNanos();
    totals.currentBeatNanos += waits.slowNanos();
    totals.othersNanos += othersNanos;
    return waits.slowNanos() > 0
        && totals.filledNanos > DECAY_BEATS / 2 * beatNanos
        && totals.slowNanos > RATIO * totals.othersNanos;
  }

  /// Records that a session has waited for the datanode during this whole heartbeat.
  void recordStall(String datanode) {
    byDatanode.computeIfAbsent(datanode, _ -> new LatencyTotals()).currentBeatNanos += beatNanos;
  }

  /// Discards the latency of a datanode that has turned out to be busy.
  void reset(String datanode) {
    byDatanode.remove(datanode);
  }

  /// Called once a heartbeat.
  void onHeartbeat() {
    for (var totals : byDatanode.values()) {
      totals.slowNanos = decay(totals.slowNanos);
      totals.othersNanos = decay(totals.othersNanos);
      totals.filledNanos = decay(totals.filledNanos) + Math.min(totals.currentBeatNanos, beatNanos);
      totals.currentBeatNanos = 0;
    }
  }

  private static long decay(long nanos) {
    return nanos - nanos / DECAY_BEATS;
  }
}
