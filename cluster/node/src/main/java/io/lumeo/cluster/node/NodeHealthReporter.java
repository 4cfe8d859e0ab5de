package io.lumeo.cluster.node;

import io.lumeo.storage.iostat.IoSource;
import java.util.List;

/// Supplies a node's health and metrics. Called on its event loop.
interface NodeHealthReporter {
  /// Returns the reasons why the node is unhealthy; empty if it is healthy.
  List<String> problems();

  /// Describes the parts that are being retried. They leave the node healthy, so that no health
  /// check restarts it while it serves volumes. May be called on any thread.
  default List<String> failedComponents() {
    return List.of();
  }

  void collectMetrics(NodeMetricsBuilder metrics);

  /// Returns the counters of the node's volumes, disks and jobs.
  ///
  /// @param cluster the cluster's UUID
  /// @param node the node's name
  default List<IoSource> ioSources(String cluster, String node) {
    return List.of();
  }
}
