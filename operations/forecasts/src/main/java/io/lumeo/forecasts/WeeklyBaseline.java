package io.lumeo.forecasts;

import io.lumeo.forecasts.trend.RobustStatistics;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The typical value of a series for each hour of the week. An hour with too few samples falls back
/// to the same hour of all days, then to all hours. Immutable.
public final class WeeklyBaseline {
  private static final Duration MIN_HISTORY = Duration.ofDays(14);
  private static final int MIN_SAMPLES_PER_HOUR = 6;

  /// The baseline at one point in time.
  ///
  /// @param deviation 1.4826 times the median absolute deviation
  /// @param samples the number of samples
  public record Expectation(double median, double deviation, int samples) {}

  private final ZoneId zone;
  private final Map<Integer, Expectation> byHourOfWeek;
  private final Map<Integer, Expectation> byHourOfDay;
  private final @Nullable Expectation overall;

  private WeeklyBaseline(
      ZoneId zone,
      Map<Integer, Expectation> byHourOfWeek,
      Map<Integer, Expectation> byHourOfDay,
      @Nullable Expectation overall) {
    this.zone = zone;
    this.byHourOfWeek = byHourOfWeek;
    this.byHourOfDay = byHourOfDay;
    this.overall = overall;
  }

  /// Builds a baseline from at least two weeks of samples.
  ///
  /// @param zone the time zone of the working hours
  public static WeeklyBaseline learn(List<TimeSeriesSample> samples, ZoneId zone) {
    if (span(samples).compareTo(MIN_HISTORY) < 0) {
      return new WeeklyBaseline(zone, Map.of(), Map.of(), null);
    }
    return new WeeklyBaseline(
        zone,
        summarize(samples, zone, WeeklyBaseline::hourOfWeek),
        summarize(samples, zone, ZonedDateTime::getHour),
        summarize(samples.stream().map(TimeSeriesSample::value).toList()));
  }

  private static Duration span(List<TimeSeriesSample> samples) {
    var first = samples.stream().map(TimeSeriesSample::at).min(Instant::compareTo);
    var last = samples.stream().map(TimeSeriesSample::at).max(Instant::compareTo);
    return first.isEmpty() || last.isEmpty()
        ? Duration.ZERO
        : Duration.between(first.get(), last.get());
  }

  private static Map<Integer, Expectation> summarize(
      List<TimeSeriesSample> samples, ZoneId zone, Function<ZonedDateTime, Integer> hour) {
    var values = new HashMap<Integer, List<Double>>();
    for (var sample : samples) {
      values
          .computeIfAbsent(hour.apply(sample.at().atZone(zone)), any -> new ArrayList<>())
          .add(sample.value());
    }
    var byHour = new HashMap<Integer, Expectation>();
    values.forEach((key, seen) -> {
      if (seen.size() >= MIN_SAMPLES_PER_HOUR) {
        byHour.put(key, summarize(seen));
      }
    });
    return byHour;
  }

  private static Expectation summarize(List<Double> seen) {
    var values = seen.stream().mapToDouble(Double::doubleValue).toArray();
    return new Expectation(
        RobustStatistics.median(values), RobustStatistics.deviation(values), values.length);
  }

  private static int hourOfWeek(ZonedDateTime at) {
    return at.getDayOfWeek().getValue() * 24 + at.getHour();
  }

  /// The baseline at `at`, or null with too little data.
  public @Nullable Expectation at(Instant at) {
    var local = at.atZone(zone);
    var week = byHourOfWeek.get(hourOfWeek(local));
    if (week != null) {
      return week;
    }
    var day = byHourOfDay.get(local.getHour());
    return day != null ? day : overall;
  }
}
