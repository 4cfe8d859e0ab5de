package io.lumeo.cluster.master.membership;

import io.lumeo.cluster.master.term.TermContext;
import io.lumeo.cluster.metadata.DatanodeMetadata;
import io.lumeo.cluster.protocol.NodeMode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Detects datanodes left in maintenance mode, whose replicas would never be replaced. The state
/// has no clock, so time is measured from when this leader first saw the mode.
public final class MaintenanceModeMonitor {
  public static final Duration OVERDUE_AFTER = Duration.ofHours(1);

  private final TermContext term;
  private final Map<String, Long> sinceNanos = new TreeMap<>();

  public MaintenanceModeMonitor(TermContext term) {
    this.term = term;
    term.schedulePeriodic(term.timings().scan(), this::poll);
  }

  /// The datanodes that have been in maintenance for longer than [#OVERDUE_AFTER].
  public List<String> overdue() {
    poll();
    return sinceNanos.entrySet().stream()
        .filter(since -> term.hasElapsed(OVERDUE_AFTER, since.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }

  private void poll() {
    var nodes =
        term.state().nodes().stream()
            .filter(node -> node.mode() == NodeMode.MAINTENANCE)
            .map(DatanodeMetadata::id)
            .toList();
    sinceNanos.keySet().retainAll(nodes);
    nodes.forEach(node -> sinceNanos.putIfAbsent(node, term.nanos()));
  }
}
