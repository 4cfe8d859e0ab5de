package io.lumeo.forecasts.trend;

/// Medians, quantiles and robust deviations. No function changes its argument.
public final class RobustStatistics {
  /// Scales a median absolute deviation to the standard deviation of a normal distribution: 1 /
  /// Φ⁻¹(3/4).
  private static final double NORMAL = 1.4826;

  private RobustStatistics() {}

  public static double median(double[] values) {
    return quantile(values, 0.5);
  }

  /// A quantile, linearly interpolated.
  ///
  /// @param share 0 to 1
  static double quantile(double[] values, double share) {
    if (values.length == 0) {
      throw new IllegalArgumentException("cannot compute a quantile of no values");
    }
    var copy = values.clone();
    var position = share * (copy.length - 1);
    var below = (int) position;
    var lower = select(copy, 0, below);
    var upper = below + 1 == copy.length ? lower : select(copy, below + 1, below + 1);
    return lower + (position - below) * (upper - lower);
  }

  /// Moves the value that sorting would put at `place` there, with none greater before it and none
  /// less after it. Looks from `low` on. Source: C. A. R. Hoare, Algorithm 65: Find, 1961.
  private static double select(double[] values, int low, int place) {
    for (int high = values.length - 1; low < high; ) {
      var pivot = values[(low + high) >>> 1];
      int left = low;
      int right = high;
      while (left <= right) {
        while (values[left] < pivot) {
          left++;
        }
        while (values[right] > pivot) {
          right--;
        }
        if (left <= right) {
          var swapped = values[left];
          values[left++] = values[right];
          values[right--] = swapped;
        }
      }
      low = right < place ? left : low;
      high = place < left ? right : high;
    }
    return values[place];
  }

  /// The median absolute deviation, scaled to compare with a standard deviation.
  public static double deviation(double[] values) {
    var median = median(values);
    var distances = new double[values.length];
    for (var i = 0; i < values.length; i++) {
      distances[i] = Math.abs(values[i] - median);
    }
    return NORMAL * median(distances);
  }

  /// The differences of neighbors: one fewer than the values.
  static double[] differences(double[] values) {
    var differences = new double[Math.max(values.length - 1, 0)];
    for (var i = 0; i < differences.length; i++) {
      differences[i] = values[i + 1] - values[i];
    }
    return differences;
  }
}
