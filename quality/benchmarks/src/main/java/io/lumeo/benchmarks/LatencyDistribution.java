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

  /// The time within which this part of them was done.
  double part(double part) {
    return millis.get((int) Math.ceil(part * millis.size()) - 1);
  }
}
