package io.lumeo.cluster.node;

import java.util.List;

/// Supplies a node's health and metrics. Called on its event loop.
interface NodeHealthReporter {
  /// Returns the reasons why the node is unhealthy; empty if it is healthy.
  List<String> problems();

  void collectMetrics(NodeMetricsBuilder metrics);
}
