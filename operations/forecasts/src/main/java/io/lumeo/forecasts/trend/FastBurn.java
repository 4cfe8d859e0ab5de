package io.lumeo.forecasts.trend;

import io.lumeo.forecasts.Sample;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The short-term fill rate, to catch bursts that forecasts miss: a restore, a runaway log. This
/// pages people; slow filling can wait for working hours.
///
/// @param bytesPerSecond what 95 % of the last ten minutes' rates do not exceed, and no more than
///   the fastest of the last five: a burst that has ended is none; at least 0
/// @param toFull how long until it is full at that rate, but no less than the time for which it has
///   hardly grown; null when it does not grow
public record FastBurn(double bytesPerSecond, @Nullable Duration toFull) {
  private static final Duration WINDOW = Duration.ofMinutes(10);
  private static final Duration ENDED_AFTER = Duration.ofMinutes(5);
  private static final Duration LONGEST = Duration.ofDays(3650);
  private static final double SHARE = 0.95;
  private static final int FEWEST_RATES = 3;

  /// Below this share of the rate, a burst pauses.
  private static final double PAUSE_SHARE = 0.1;

  /// Looks at the ten minutes before `now`.
  ///
  /// @param samples of used bytes, oldest first; fewer than four in the window say nothing, and
  ///   count as no growth
  /// @param limitBytes at which it is full
  public static FastBurn of(List<Sample> samples, double limitBytes, Instant now) {
    var recent =
        samples.stream()
            .filter(sample -> sample.at().isAfter(now.minus(WINDOW)) && !sample.at().isAfter(now))
            .toList();
    if (recent.size() <= FEWEST_RATES) {
      return new FastBurn(0, null);
    }
    var rates = rates(recent);
    var lately = rates[rates.length - 1];
    for (var i = 0; i < rates.length; i++) {
      if (recent.get(i + 1).at().isAfter(now.minus(ENDED_AFTER))) {
        lately = Math.max(lately, rates[i]);
      }
    }
    var burn =
        at(Math.min(lately, Statistics.quantile(rates, SHARE)), recent.getLast(), limitBytes);
    return recent.getLast().value() < limitBytes ? burn.afterPause(recent, rates) : burn;
  }

  /// The rate is kept for minutes, since the writer may come back. But "full in a second" is
  /// refuted once that second has passed.
  private FastBurn afterPause(List<Sample> samples, double[] rates) {
    var first = rates.length;
    while (first > 0 && rates[first - 1] < PAUSE_SHARE * bytesPerSecond) {
      first--;
    }
    var pause = Duration.between(samples.get(first).at(), samples.getLast().at());
    return fillsWithin(pause) ? new FastBurn(bytesPerSecond, pause) : this;
  }

  /// The same for series sampled only every few minutes, such as file systems: the rate sustained
  /// over two intervals in a row.
  ///
  /// @param samples of used bytes, oldest first; fewer than three count as no growth
  public static FastBurn ofFew(List<Sample> samples, double limitBytes) {
    if (samples.size() < 3) {
      return new FastBurn(0, null);
    }
    var rates = rates(samples.subList(samples.size() - 3, samples.size()));
    return at(Math.min(rates[0], rates[1]), samples.getLast(), limitBytes);
  }

  private static FastBurn at(double bytesPerSecond, Sample last, double limitBytes) {
    var rate = Math.max(0, bytesPerSecond);
    if (rate == 0) {
      return new FastBurn(0, null);
    }
    var free = Math.max(0, limitBytes - last.value());
    var seconds = Math.min(free / rate, (double) LONGEST.toSeconds());
    return new FastBurn(rate, Duration.ofMillis((long) (seconds * 1000)));
  }

  private static double[] rates(List<Sample> samples) {
    var rates = new double[samples.size() - 1];
    for (var i = 0; i < rates.length; i++) {
      var before = samples.get(i);
      var after = samples.get(i + 1);
      var millis = Math.max(1, Duration.between(before.at(), after.at()).toMillis());
      rates[i] = (after.value() - before.value()) * 1000 / millis;
    }
    return rates;
  }

  /// Whether it is full within `span` at this rate.
  public boolean fillsWithin(Duration span) {
    return toFull != null && toFull.compareTo(span) <= 0;
  }
}
