package io.lumeo.forecasts;

import io.lumeo.forecasts.trend.Statistics;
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
public final class Baseline {
  private static final Duration LEAST_HISTORY = Duration.ofDays(14);
  private static final int FEWEST_OF_AN_HOUR = 6;

  /// The baseline at one point in time.
  ///
  /// @param deviation 1.4826 times the median absolute deviation
  /// @param samples the number of samples
  public record Usual(double median, double deviation, int samples) {}

  private final ZoneId zone;
  private final Map<Integer, Usual> byHourOfWeek;
  private final Map<Integer, Usual> byHourOfDay;
  private final @Nullable Usual always;

  private Baseline(
      ZoneId zone,
      Map<Integer, Usual> byHourOfWeek,
      Map<Integer, Usual> byHourOfDay,
      @Nullable Usual always) {
    this.zone = zone;
    this.byHourOfWeek = byHourOfWeek;
    this.byHourOfDay = byHourOfDay;
    this.always = always;
  }

  /// Builds a baseline from at least two weeks of samples.
  ///
  /// @param zone the time zone of the working hours
  public static Baseline learn(List<Sample> samples, ZoneId zone) {
    if (span(samples).compareTo(LEAST_HISTORY) < 0) {
      return new Baseline(zone, Map.of(), Map.of(), null);
    }
    return new Baseline(
        zone,
        usual(samples, zone, Baseline::hourOfWeek),
        usual(samples, zone, ZonedDateTime::getHour),
        usual(samples.stream().map(Sample::value).toList()));
  }

  private static Duration span(List<Sample> samples) {
    var first = samples.stream().map(Sample::at).min(Instant::compareTo);
    var last = samples.stream().map(Sample::at).max(Instant::compareTo);
    return first.isEmpty() || last.isEmpty()
        ? Duration.ZERO
        : Duration.between(first.get(), last.get());
  }

  private static Map<Integer, Usual> usual(
      List<Sample> samples, ZoneId zone, Function<ZonedDateTime, Integer> hour) {
    var values = new HashMap<Integer, List<Double>>();
    for (var sample : samples) {
      values
          .computeIfAbsent(hour.apply(sample.at().atZone(zone)), any -> new ArrayList<>())
          .add(sample.value());
    }
    var usual = new HashMap<Integer, Usual>();
    values.forEach((key, seen) -> {
      if (seen.size() >= FEWEST_OF_AN_HOUR) {
        usual.put(key, usual(seen));
      }
    });
    return usual;
  }

  private static Usual usual(List<Double> seen) {
    var values = seen.stream().mapToDouble(Double::doubleValue).toArray();
    return new Usual(Statistics.median(values), Statistics.deviation(values), values.length);
  }

  private static int hourOfWeek(ZonedDateTime at) {
    return at.getDayOfWeek().getValue() * 24 + at.getHour();
  }

  /// The baseline at `at`, or null with too little data.
  public @Nullable Usual at(Instant at) {
    var local = at.atZone(zone);
    var week = byHourOfWeek.get(hourOfWeek(local));
    if (week != null) {
      return week;
    }
    var day = byHourOfDay.get(local.getHour());
    return day != null ? day : always;
  }
}
