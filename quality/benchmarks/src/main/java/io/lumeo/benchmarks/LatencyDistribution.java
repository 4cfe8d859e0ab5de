package io.lumeo.benchmarks;

import java.util.List;

/// Measured latencies.
///
/// @param millis in ascending order
record LatencyDistribution(List<Double> millis) {
  LatencyDistribution {
    millis = millis.stream().sorted().toList();
  }

  int count() {
    return millis.size();
  }

  /// Returns the latency at the given quantile.
  double part(double part) {
    return millis.get((int) Math.ceil(part * millis.size()) - 1);
  }
}
