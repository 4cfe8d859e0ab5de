package io.lumeo.forecasts;

import io.lumeo.forecasts.trend.Extrapolation;
import io.lumeo.forecasts.trend.ForecastBacktest;
import io.lumeo.forecasts.trend.ForecastMethod;
import io.lumeo.forecasts.trend.PredictionInterval;
import io.lumeo.forecasts.trend.ResampledSeries;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The forecast of a series, with its error bounds. Immutable.
public final class SeriesForecast implements ForecastResult {
  /// No date is given beyond this.
  static final Duration MAX_HORIZON = Duration.ofDays(731);

  private final ResampledSeries series;
  private final double current;
  private final Extrapolation extrapolation;
  private final ForecastBacktest test;

  private final List<TimeSeriesStepAdjustment> adjustments;

  SeriesForecast(
      ResampledSeries series,
      double current,
      Extrapolation extrapolation,
      ForecastBacktest test,
      List<TimeSeriesStepAdjustment> adjustments) {
    this.series = series;
    this.current = current;
    this.extrapolation = extrapolation;
    this.test = test;

    this.adjustments = adjustments;
  }

  /// The newest value.
  public double current() {
    return current;
  }

  /// When the newest value was measured: the forecast begins there.
  public Instant from() {
    return series.end();
  }

  /// The length of the history used.
  public Duration window() {
    return series.step().multipliedBy(series.count() - 1L);
  }

  public ForecastMethod method() {
    return test.method();
  }

  /// The method's back-test error at [#horizon], in the series' unit.
  public double meanAbsoluteError() {
    return test.meanAbsoluteError();
  }

  /// How far ahead the back-test looked: seven days, or less when the history is short.
  public Duration horizon() {
    return series.step().multipliedBy(test.horizonSteps());
  }

  /// The growth to expect for a day, over the horizon, in the series' unit; negative when it
  /// shrinks.
  public double growthPerDay() {
    var steps = test.horizonSteps();
    return (extrapolation.trend(steps) - extrapolation.trend(0))
        / steps
        * series.steps(Duration.ofDays(1));
  }

  /// The steps that were taken out of the series, because they will not happen again.
  public List<TimeSeriesStepAdjustment> adjustments() {
    return adjustments;
  }

  /// Returns the predicted value at `at`.
  ///
  /// @param at not before [#from]; clamped to two years ahead
  public PredictionInterval at(Instant at) {
    var steps = Math.max(0, series.steps(shorter(Duration.between(series.end(), at), MAX_HORIZON)));
    var likely = steps == 0 ? current : extrapolation.at(steps);
    var half = test.spread() * widening(steps);
    return new PredictionInterval(
        Math.max(0, likely - half), Math.max(0, likely), Math.max(0, likely + half));
  }

  @Override
  public LimitCrossingEstimate reaches(double limit) {
    if (current >= limit) {
      return new LimitCrossingEstimate(series.end(), series.end(), series.end());
    }
    return new LimitCrossingEstimate(
        reaches(limit, test.spread()), reaches(limit, 0), reaches(limit, -test.spread()));
  }

  /// Every step for four horizons, then every day.
  private @Nullable Instant reaches(double limit, double error) {
    var last = series.steps(MAX_HORIZON);
    var day = Math.max(1, series.steps(Duration.ofDays(1)));
    var fine = 4.0 * test.horizonSteps();
    var before = 0.0;
    var valueBefore = current;
    for (var steps = 1.0; steps <= last; steps += steps < fine ? 1 : day) {
      var value = extrapolation.at(steps) + error * widening(steps);
      if (value >= limit) {
        var share = (limit - valueBefore) / (value - valueBefore);
        return instant(before + Math.clamp(share, 0, 1) * (steps - before));
      }
      before = steps;
      valueBefore = value;
    }
    return null;
  }

  private Instant instant(double steps) {
    return series.end().plusMillis((long) (steps * series.step().toMillis()));
  }

  @Override
  public ForecastConfidence confidence(double limit) {
    var error = limit > 0 ? test.meanAbsoluteError() / limit : 0;
    if (error <= 0.02 && window().compareTo(Duration.ofDays(21)) >= 0) {
      return ForecastConfidence.HIGH;
    }
    return error <= 0.05 && window().compareTo(Duration.ofDays(7)) >= 0
        ? ForecastConfidence.MEDIUM
        : ForecastConfidence.LOW;
  }

  /// The error `steps` ahead, as a multiple of the error at the horizon.
  private double widening(double steps) {
    return Math.pow(steps / test.horizonSteps(), test.spreadGrowth());
  }

  private static Duration shorter(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }
}
