package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterTimeouts;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/// Detects that a gateway's clients ask for more than the datanodes or the network can do: requests
/// complete, but for several seconds they have been queued for longer than the target latency.
final class SaturationDetector {
  private static final int THRESHOLD_BEATS = 10;

  private final long targetNanos;
  private final SortedSet<String> delaying = new TreeSet<>();
  private boolean delayed;

  /// Rises with each heartbeat in which a delayed request completed, and otherwise falls half as
  /// fast.
  private int score;

  SaturationDetector(ClusterTimeouts timings) {
    this.targetNanos = timings.targetLatency().toNanos();
  }

  /// Records a completed request and the datanode that it waited for.
  void record(String datanode, long latencyNanos) {
    if (latencyNanos > targetNanos) {
      delayed = true;
      delaying.add(datanode);
    }
  }

  void onHeartbeat() {
    score = Math.clamp(score + (delayed ? 2 : -1), 0, 3 * THRESHOLD_BEATS);
    delayed = false;
    if (score == 0) {
      delaying.clear();
    }
  }

  /// Whether requests have been delayed repeatedly, though perhaps not yet for long.
  boolean isLoaded() {
    return score > 2;
  }

  /// Empty unless the gateway is saturated.
  List<String> saturatedDatanodes() {
    return score >= 2 * THRESHOLD_BEATS ? List.copyOf(delaying) : List.of();
  }
}
