package io.lumeo.benchmarks;

import java.util.Arrays;
import java.util.List;

/// Computes medians, which are robust against a noisy machine.
public final class Medians {
  private Medians() {}

  public static double median(List<Double> values) {
    var sorted = values.stream().mapToDouble(Double::doubleValue).sorted().toArray();
    if (sorted.length == 0) {
      throw new IllegalArgumentException("no values to take the median of");
    }
    var middle = sorted.length / 2;
    return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
  }

  /// Returns the median ratio of interleaved measurements.
  public static double ofRatios(List<Double> dividends, List<Double> divisors) {
    var ratios = new Double[dividends.size()];
    Arrays.setAll(ratios, i -> dividends.get(i) / divisors.get(i));
    return median(List.of(ratios));
  }
}
