package io.lumeo.cluster.master.membership;

import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.metadata.Node;
import io.lumeo.cluster.protocol.NodeMode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Detects datanodes left in maintenance mode, whose replicas would never be replaced. The state
/// has no clock, so time is measured from when this leader first saw the mode.
public final class Maintenance {
  public static final Duration PATIENCE = Duration.ofHours(1);

  private final Term term;
  private final Map<String, Long> sinceNanos = new TreeMap<>();

  public Maintenance(Term term) {
    this.term = term;
    term.every(term.timings().scan(), this::look);
  }

  /// The datanodes that have been in maintenance for longer than [#PATIENCE].
  public List<String> overdue() {
    look();
    return sinceNanos.entrySet().stream()
        .filter(since -> term.hasPassed(PATIENCE, since.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }

  private void look() {
    var nodes =
        term.state().nodes().stream()
            .filter(node -> node.mode() == NodeMode.MAINTENANCE)
            .map(Node::id)
            .toList();
    sinceNanos.keySet().retainAll(nodes);
    nodes.forEach(node -> sinceNanos.putIfAbsent(node, term.nanos()));
  }
}
