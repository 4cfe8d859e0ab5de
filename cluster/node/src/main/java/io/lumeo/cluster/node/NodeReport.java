package io.lumeo.cluster.node;

import java.util.List;

/// What a node tells monitoring of itself. Called on its event loop.
interface NodeReport {
  /// Why it cannot do its work; empty if it is healthy.
  List<String> problems();

  void measure(Metrics metrics);
}
