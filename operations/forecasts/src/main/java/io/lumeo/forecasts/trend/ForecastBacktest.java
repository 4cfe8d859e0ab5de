package io.lumeo.forecasts.trend;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// A backtest of a forecast method: it forecasts from several past points and measures the errors.
///
/// @param horizonSteps the forecast horizon
/// @param meanAbsoluteError the error at that horizon
/// @param spread the 80 % error bound at that horizon, corrected for sample size
/// @param spreadGrowth the exponent of error growth with distance, 0.5 to 1
public record ForecastBacktest(
    ForecastMethod method,
    int horizonSteps,
    int origins,
    double meanAbsoluteError,
    double spread,
    double spreadGrowth) {
  private static final int MAX_ORIGINS = 16;
  private static final int MIN_TRAINING_VALUES = 8;

  /// A more complex method must win by this factor, to rule out luck.
  private static final double IMPROVEMENT_FACTOR = 0.9;

  private static final double COVERAGE = 0.8;

  /// The multiple of the horizon at which error growth is measured.
  private static final int FAR_HORIZON_FACTOR = 4;

  /// Tests each method that fits the series, and returns the one to use.
  ///
  /// @param horizonSteps how far ahead to look if the series is long enough: at most a quarter of
  ///   it is looked ahead
  public static ForecastBacktest best(ResampledSeries series, int horizonSteps) {
    var values = series.values();
    var horizon = Math.clamp(horizonSteps, 1, Math.max(1, values.length / 4));
    var methods = methods(series);
    var training =
        methods.contains(ForecastMethod.WEEKLY_PATTERN)
            ? HoltWintersModel.MIN_VALUES
            : MIN_TRAINING_VALUES;
    var origins = origins(Math.max(training, values.length / 3), values.length - horizon);
    var lines = new TheilSenLine[origins.length];
    Arrays.setAll(lines, i -> TheilSenLine.fit(Arrays.copyOf(values, origins[i])));
    var best = run(methods.getFirst(), values, horizon, origins, lines);
    for (var method : methods.subList(1, methods.size())) {
      var test = run(method, values, horizon, origins, lines);
      if (test.meanAbsoluteError < IMPROVEMENT_FACTOR * best.meanAbsoluteError) {
        best = test;
      }
    }
    return best;
  }

  private static List<ForecastMethod> methods(ResampledSeries series) {
    return series.isDaily() && series.count() > 3 * HoltWintersModel.DAYS
        ? List.of(ForecastMethod.values())
        : List.of(ForecastMethod.THEIL_SEN_LINE, ForecastMethod.DAMPED_TREND);
  }

  /// The evenly spread forecast origins, as counts of known values.
  private static int[] origins(int min, int max) {
    var first = Math.min(min, max);
    var origins = new int[Math.min(MAX_ORIGINS, max - first + 1)];
    Arrays.setAll(
        origins, i -> max - (int) ((long) i * (max - first) / Math.max(origins.length - 1, 1)));
    return origins;
  }

  private static ForecastBacktest run(
      ForecastMethod method, double[] values, int horizon, int[] origins, TheilSenLine[] lines) {
    var near = new ArrayList<Double>();
    var far = new ArrayList<Double>();
    for (var i = 0; i < origins.length; i++) {
      var known = origins[i];
      var fit =
          method == ForecastMethod.THEIL_SEN_LINE
              ? lines[i]
              : TrendModel.of(method, Arrays.copyOf(values, known));
      var extrapolation = Extrapolation.of(fit, lines[i], horizon);
      near.add(error(extrapolation, values, known, horizon));
      if (known + FAR_HORIZON_FACTOR * horizon <= values.length) {
        far.add(error(extrapolation, values, known, FAR_HORIZON_FACTOR * horizon));
      }
    }
    var meanAbsoluteError = mean(near);
    return new ForecastBacktest(
        method,
        horizon,
        origins.length,
        meanAbsoluteError,
        spread(near),
        growth(meanAbsoluteError, far));
  }

  private static double error(Extrapolation extrapolation, double[] values, int known, int steps) {
    return Math.abs(values[known - 1 + steps] - extrapolation.at(steps));
  }

  private static double mean(List<Double> errors) {
    return errors.stream().mapToDouble(Double::doubleValue).average().orElse(0);
  }

  /// The 80 % error bound: the ⌈(n + 1) · 0.8⌉th smallest of n errors, or 1.5 times the largest
  /// when n is too small.
  ///
  /// Source: split conformal prediction (V. Vovk et al., Algorithmic learning in a random world).
  private static double spread(List<Double> errors) {
    var sorted = errors.stream().sorted().toList();
    var rank = (int) Math.ceil((sorted.size() + 1) * COVERAGE);
    return rank > sorted.size() ? 1.5 * sorted.getLast() : sorted.get(rank - 1);
  }

  /// Errors of noise do not grow, those of a random walk grow with the root of the distance, those
  /// of a wrong slope with the distance; without evidence the last is assumed.
  private static double growth(double near, List<Double> far) {
    if (far.size() < 3 || near == 0) {
      return 1;
    }
    return Math.clamp(Math.log(mean(far) / near) / Math.log(FAR_HORIZON_FACTOR), 0.5, 1);
  }
}
