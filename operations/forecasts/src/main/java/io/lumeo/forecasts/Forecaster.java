package io.lumeo.forecasts;

import io.lumeo.forecasts.trend.ChangePointFilter;
import io.lumeo.forecasts.trend.Extrapolation;
import io.lumeo.forecasts.trend.ForecastBacktest;
import io.lumeo.forecasts.trend.ResampledSeries;
import io.lumeo.forecasts.trend.TheilSenLine;
import io.lumeo.forecasts.trend.TrendModel;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Forecasts one series: removes one-time steps, back-tests the methods, and extrapolates with the
/// best. Pure: the same samples and events give the same forecast.
public final class Forecaster {
  static final Duration MIN_HISTORY = Duration.ofHours(12);

  static final int MIN_SAMPLES = 12;

  private static final Duration HORIZON = Duration.ofDays(7);

  private Forecaster() {}

  /// Forecasts from the newest sample.
  ///
  /// @param history in any order; samples after `now` come from a wrong clock and are ignored
  /// @param events known abrupt changes of the series, in any order
  public static ForecastResult forecast(
      List<TimeSeriesSample> history, List<UsageJumpEvent> events, Instant now) {
    var samples = usable(history, now);
    var span =
        samples.isEmpty()
            ? Duration.ZERO
            : Duration.between(samples.getFirst().at(), samples.getLast().at());
    if (samples.size() < MIN_SAMPLES || span.compareTo(MIN_HISTORY) < 0) {
      return new ForecastResult.InsufficientData(span, samples.size(), MIN_HISTORY);
    }
    var cleaned = ChangePointFilter.clean(ResampledSeries.of(samples), events);
    var series = cleaned.series();
    var test = ForecastBacktest.best(series, (int) Math.round(series.steps(HORIZON)));
    var values = series.values();
    var line = TheilSenLine.fit(values);
    return new SeriesForecast(
        series,
        samples.getLast().value(),
        Extrapolation.of(TrendModel.of(test.method(), values), line, test.horizonSteps()),
        test,
        cleaned.adjustments());
  }

  /// The samples sorted, without duplicate times and future ones.
  private static List<TimeSeriesSample> usable(List<TimeSeriesSample> history, Instant now) {
    var sorted =
        history.stream()
            .filter(sample -> !sample.at().isAfter(now.plus(SampleResolution.MINUTE.length())))
            .sorted(Comparator.comparing(TimeSeriesSample::at))
            .toList();
    var samples = new ArrayList<TimeSeriesSample>(sorted.size());
    for (var sample : sorted) {
      if (samples.isEmpty() || sample.at().isAfter(samples.getLast().at())) {
        samples.add(sample);
      }
    }
    return samples;
  }
}
