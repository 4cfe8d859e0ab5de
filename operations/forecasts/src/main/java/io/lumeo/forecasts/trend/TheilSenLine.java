package io.lumeo.forecasts.trend;

import java.util.Arrays;

/// Theil–Sen regression: the line whose slope is the median of all pairwise slopes. A long series
/// is thinned evenly first, since the pairs grow quadratically and add little.
///
/// Source: P. K. Sen, Estimates of the regression coefficient based on Kendall's tau, 1968.
///
/// @param level at the last value
/// @param slope for each step
public record TheilSenLine(double level, double slope) implements TrendModel {
  private static final int MAX_POINTS = 64;

  /// Fits at least two values. The level follows the newest third, so that an old shift does not
  /// pull the line away from the present.
  public static TheilSenLine fit(double[] values) {
    var slope = slope(values);
    var last = values.length - 1;
    var newest = Math.max(Math.min(values.length, 7), values.length / 3);
    var levels = new double[newest];
    for (var i = 0; i < newest; i++) {
      levels[i] = values[last - i] + slope * i;
    }
    return new TheilSenLine(RobustStatistics.median(levels), slope);
  }

  private static double slope(double[] values) {
    var points = points(values.length);
    var slopes = new double[points.length * (points.length - 1) / 2];
    var next = 0;
    for (var i = 0; i < points.length; i++) {
      for (var j = i + 1; j < points.length; j++) {
        slopes[next++] = (values[points[j]] - values[points[i]]) / (points[j] - points[i]);
      }
    }
    return RobustStatistics.median(slopes);
  }

  /// All indices, or so many of them, evenly spread from the first to the last.
  private static int[] points(int count) {
    var points = new int[Math.min(count, MAX_POINTS)];
    Arrays.setAll(points, i -> (int) ((long) i * (count - 1) / (points.length - 1)));
    return points;
  }

  @Override
  public double trend(double steps) {
    return level + slope * steps;
  }
}
