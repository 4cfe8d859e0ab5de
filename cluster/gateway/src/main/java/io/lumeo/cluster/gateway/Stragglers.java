package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.Timings;
import java.util.HashMap;
import java.util.Map;

/// Finds the datanodes that answer, but so slowly that every write waits for them.
///
/// A datanode straggles when its slow answers have filled more than half of the last seconds, and
/// have taken eight times as long as the other replicas took for the same writes. So neither one
/// pause counts, nor a load under which all are slow. It adds up all extents, because random writes
/// touch each only now and then.
final class Stragglers {
  private static final int RATIO = 8;

  /// Each heartbeat forgets this part of the past. A sum so tends to as many heartbeats.
  private static final int MEMORY_BEATS = 8;

  private static final class Sums {
    long slowNanos;
    long othersNanos;

    /// As `slowNanos`, but waits that ran side by side fill a heartbeat only once.
    long filledNanos;

    long ofThisBeatNanos;
  }

  private final long beatNanos;
  private final Map<String, Sums> byDatanode = new HashMap<>();

  Stragglers(Timings timings) {
    this.beatNanos = timings.heartbeat().toNanos();
  }

  /// Counts the waits of one extent, and says whether its replica there is to be struck.
  ///
  /// @param othersNanos how long the slowest of the other replicas took meanwhile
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
