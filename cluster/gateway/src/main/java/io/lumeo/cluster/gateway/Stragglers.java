package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.Timings;
import java.util.HashMap;
import java.util.Map;

/// Detects datanodes that respond so slowly that they delay every write.
///
/// A datanode is slow if its slow replies took more than half of the last few seconds, and eight
/// times as long as the other replicas took for the same writes. This excludes a single pause and a
/// load that slows all replicas. Latency is aggregated over all extents, because random writes
/// touch each only occasionally.
final class Stragglers {
  private static final int RATIO = 8;

  /// Totals decay by 1/N per heartbeat, so they cover about N heartbeats.
  private static final int MEMORY_BEATS = 8;

  private static final class Sums {
    long slowNanos;
    long othersNanos;

    /// Like `slowNanos`, but capped at one heartbeat interval per heartbeat.
    long filledNanos;

    long ofThisBeatNanos;
  }

  private final long beatNanos;
  private final Map<String, Sums> byDatanode = new HashMap<>();

  Stragglers(Timings timings) {
    this.beatNanos = timings.heartbeat().toNanos();
  }

  /// Records the latency of one extent's replica and returns whether to evict it.
  ///
  /// @param othersNanos the latency of the slowest other replica in the same period
  boolean straggles(String datanode, Waits waits, long othersNanos) {
    var sums = byDatanode.computeIfAbsent(datanode, _ -> new Sums());
    sums.slowNanos += waits.slowNanos();
    sums.ofThisBeatNanos += waits.slowNanos();
    sums.othersNanos += othersNanos;
    return waits.slowNanos() > 0
        && sums.filledNanos > MEMORY_BEATS / 2 * beatNanos
        && sums.slowNanos > RATIO * sums.othersNanos;
  }

  /// Called once a heartbeat.
  void beat() {
    for (var sums : byDatanode.values()) {
      sums.slowNanos = faded(sums.slowNanos);
      sums.othersNanos = faded(sums.othersNanos);
      sums.filledNanos = faded(sums.filledNanos) + Math.min(sums.ofThisBeatNanos, beatNanos);
      sums.ofThisBeatNanos = 0;
    }
  }

  private static long faded(long nanos) {
    return nanos - nanos / MEMORY_BEATS;
  }
}
