package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.term.TermScheduler;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Optional;

/// Detects replicas that are evicted again after every resync, for example because they are slow or
/// unreachable from the gateway. Each cycle stalls the writer, so such a replica is excluded
/// temporarily.
final class FlappingReplicaDetector {
  private static final int MAX_RESYNCS = 2;

  private record ResyncHistory(String node, int count, long nanos) {}

  private final TermScheduler term;
  private final Duration window;

  /// Recent resyncs by pid, oldest first.
  private final LinkedHashMap<Long, ResyncHistory> recent = new LinkedHashMap<>();

  FlappingReplicaDetector(TermScheduler term) {
    this.term = term;
    this.window = term.timings().down().multipliedBy(6);
  }

  void onResynced(long pid, String node) {
    expireOld();
    var before = recent.remove(pid);
    int count = before != null && before.node().equals(node) ? before.count() + 1 : 1;
    recent.put(pid, new ResyncHistory(node, count, term.nanos()));
  }

  /// Returns the datanode that should not receive this extent for now.
  Optional<String> flappingNode(long pid) {
    expireOld();
    return Optional.ofNullable(recent.get(pid))
        .filter(last -> last.count() > MAX_RESYNCS)
        .map(ResyncHistory::node);
  }

  private void expireOld() {
    while (!recent.isEmpty() && term.hasElapsed(window, recent.firstEntry().getValue().nanos())) {
      recent.pollFirstEntry();
    }
  }
}
