package io.lumeo.cluster.master.membership;

import io.lumeo.cluster.master.term.TermScheduler;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.problem.Problem;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Reports datanodes that are evicted again and again although they send heartbeats. Repair hides
/// each single eviction. Confined to the event loop.
public final class EvictionTracker {
  private static final Duration WINDOW = Duration.ofMinutes(15);
  private static final int THRESHOLD = 3;

  private final TermScheduler term;
  private final FailureDetector detector;
  private final Map<String, Deque<Long>> nanosByNode = new TreeMap<>();

  public EvictionTracker(TermScheduler term, FailureDetector detector) {
    this.term = term;
    this.detector = detector;
  }

  /// Records the eviction of a replica. One stall evicts many, so those of a few seconds count
  /// once.
  public void onEvicted(String node) {
    expireOld();
    if (detector.hasRecentHeartbeat(node)) {
      var times = nanosByNode.computeIfAbsent(node, _ -> new ArrayDeque<>());
      if (times.isEmpty() || term.hasElapsed(term.timings().down(), times.getLast())) {
        times.add(term.nanos());
      }
    }
  }

  public List<Problem> problems() {
    expireOld();
    return nanosByNode.entrySet().stream()
        .filter(entry -> entry.getValue().size() >= THRESHOLD && detector.isUp(entry.getKey()))
        .map(entry ->
            ClusterProblemFactory.evictionsRepeated(
                entry.getKey(), entry.getValue().size(), WINDOW.toMinutes()))
        .toList();
  }

  private void expireOld() {
    nanosByNode.values().forEach(times -> times.removeIf(nanos -> term.hasElapsed(WINDOW, nanos)));
    nanosByNode.values().removeIf(Deque::isEmpty);
  }
}
