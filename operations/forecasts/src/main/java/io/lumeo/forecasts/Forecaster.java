package io.lumeo.forecasts;

import io.lumeo.forecasts.trend.BackTest;
import io.lumeo.forecasts.trend.ChangePoints;
import io.lumeo.forecasts.trend.EvenSeries;
import io.lumeo.forecasts.trend.Extrapolation;
import io.lumeo.forecasts.trend.Fit;
import io.lumeo.forecasts.trend.TheilSenLine;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Forecasts one series: removes one-time steps, back-tests the methods, and extrapolates with the
/// best. Pure: the same samples and events give the same forecast.
public final class Forecaster {
  static final Duration LEAST_HISTORY = Duration.ofHours(12);

  static final int FEWEST_SAMPLES = 12;

  private static final Duration HORIZON = Duration.ofDays(7);

  private Forecaster() {}

  /// Forecasts from the newest sample.
  ///
  /// @param history in any order; samples after `now` come from a wrong clock and are ignored
  /// @param events known abrupt changes of the series, in any order
  public static Outlook look(List<Sample> history, List<Event> events, Instant now) {
    var samples = usable(history, now);
    var span =
        samples.isEmpty()
            ? Duration.ZERO
            : Duration.between(samples.getFirst().at(), samples.getLast().at());
    if (samples.size() < FEWEST_SAMPLES || span.compareTo(LEAST_HISTORY) < 0) {
      return new Outlook.TooLittleData(span, samples.size(), LEAST_HISTORY);
    }
    var cleaned = ChangePoints.clean(EvenSeries.of(samples), events);
    var series = cleaned.series();
    var test = BackTest.best(series, (int) Math.round(series.steps(HORIZON)));
    var values = series.values();
    var line = TheilSenLine.fit(values);
    return new Forecast(
        series,
        samples.getLast().value(),
        Extrapolation.of(Fit.of(test.method(), values), line, test.horizonSteps()),
        test,
        cleaned.adjustments());
  }

  /// The samples sorted, without duplicate times and future ones.
  private static List<Sample> usable(List<Sample> history, Instant now) {
    var sorted =
        history.stream()
            .filter(sample -> !sample.at().isAfter(now.plus(Resolution.MINUTE.length())))
            .sorted(Comparator.comparing(Sample::at))
            .toList();
    var samples = new ArrayList<Sample>(sorted.size());
    for (var sample : sorted) {
      if (samples.isEmpty() || sample.at().isAfter(samples.getLast().at())) {
        samples.add(sample);
      }
    }
    return samples;
  }
}
