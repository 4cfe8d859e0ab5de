package io.lumeo.cluster.master.membership;

import io.lumeo.cluster.master.term.TermContext;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Collects the gateways' reports of saturated datanodes. It keeps them for a while, because an
/// administrator often looks just after the load has ended. Confined to the event loop.
public final class SaturationTracker {
  private static final Duration RETENTION = Duration.ofMinutes(2);

  private final TermContext term;
  private final Map<String, Long> reportedNanos = new TreeMap<>();

  public SaturationTracker(TermContext term) {
    this.term = term;
  }

  public void onReported(List<String> datanodes) {
    for (var node : datanodes) {
      if (term.state().node(node).isPresent()) {
        reportedNanos.put(node, term.nanos());
      }
    }
  }

  /// The datanodes that were saturated recently, sorted by name.
  public List<String> datanodes() {
    reportedNanos.values().removeIf(nanos -> term.hasElapsed(RETENTION, nanos));
    return List.copyOf(reportedNanos.keySet());
  }
}
