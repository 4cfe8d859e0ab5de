package io.lumeo.forecasts.trend;

import io.lumeo.forecasts.TimeSeriesSample;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The short-term fill rate, which catches bursts that forecasts miss, such as a restore or a
/// runaway log. Bursts page the operator; slow growth can wait for working hours.
///
/// @param bytesPerSecond the P95 rate of the last ten minutes, capped at the peak of the last five
///   so that finished bursts are ignored; at least 0
/// @param toFull the time to full at that rate, but at least the length of the current pause; null
///   if usage is not growing
public record BurstFillRate(double bytesPerSecond, @Nullable Duration toFull) {
  private static final Duration WINDOW = Duration.ofMinutes(10);
  private static final Duration ENDED_AFTER = Duration.ofMinutes(5);
  private static final Duration STOPPED_AFTER = Duration.ofMinutes(1);
  private static final Duration MAX_TIME_TO_FULL = Duration.ofDays(3650);
  private static final double QUANTILE = 0.95;
  private static final int MIN_RATES = 3;

  /// Below this share of the rate, a burst pauses.
  private static final double PAUSE_SHARE = 0.1;

  /// Growth within this time is one jump, however often it was sampled.
  private static final Duration JUMP = Duration.ofSeconds(15);

  /// A poll can split a jump. Two intervals count as one unless they are longer than this together.
  private static final Duration SPLIT_JUMP = Duration.ofSeconds(150);

  /// A burst is projected to at most this multiple of what it has written.
  private static final int MAX_PROJECTION = 3;

  /// Computes the rate over the ten minutes before `now`.
  ///
  /// @param samples used bytes, oldest first; fewer than four in the window count as no growth
  /// @param limitBytes the capacity
  public static BurstFillRate of(List<TimeSeriesSample> samples, double limitBytes, Instant now) {
    var recent =
        samples.stream()
            .filter(sample -> sample.at().isAfter(now.minus(WINDOW)) && !sample.at().isAfter(now))
            .toList();
    if (recent.size() <= MIN_RATES) {
      return new BurstFillRate(0, null);
    }
    var rates = rates(recent);
    var lately = rates[rates.length - 1];
    for (var i = 0; i < rates.length; i++) {
      if (recent.get(i + 1).at().isAfter(now.minus(ENDED_AFTER))) {
        lately = Math.max(lately, rates[i]);
      }
    }
    var burn =
        at(
            Math.min(lately, RobustStatistics.quantile(rates, QUANTILE)),
            recent.getLast(),
            limitBytes);
    return recent.getLast().value() < limitBytes ? burn.afterPause(recent, rates) : burn;
  }

  /// The rate is kept for minutes, since the writer may come back. But "full in a second" is
  /// refuted once that second has passed.
  private BurstFillRate afterPause(List<TimeSeriesSample> samples, double[] rates) {
    var first = rates.length;
    while (first > 0 && rates[first - 1] < PAUSE_SHARE * bytesPerSecond) {
      first--;
    }
    var pause = Duration.between(samples.get(first).at(), samples.getLast().at());
    return fillsWithin(pause) ? new BurstFillRate(bytesPerSecond, pause) : this;
  }

  /// Computes the rate sustained over two consecutive intervals, for series sampled only every few
  /// minutes, such as file systems.
  ///
  /// @param samples used bytes, oldest first; fewer than three count as no growth
  public static BurstFillRate ofSparse(List<TimeSeriesSample> samples, double limitBytes) {
    if (samples.size() < 3) {
      return new BurstFillRate(0, null);
    }
    var rates = rates(samples.subList(samples.size() - 3, samples.size()));
    return at(Math.min(rates[0], rates[1]), samples.getLast(), limitBytes);
  }

  private static BurstFillRate at(double bytesPerSecond, TimeSeriesSample last, double limitBytes) {
    var rate = Math.max(0, bytesPerSecond);
    if (rate == 0) {
      return new BurstFillRate(0, null);
    }
    var free = Math.max(0, limitBytes - last.value());
    var seconds = Math.min(free / rate, (double) MAX_TIME_TO_FULL.toSeconds());
    return new BurstFillRate(rate, Duration.ofMillis((long) (seconds * 1000)));
  }

  private static double[] rates(List<TimeSeriesSample> samples) {
    var rates = new double[samples.size() - 1];
    for (var i = 0; i < rates.length; i++) {
      var before = samples.get(i);
      var after = samples.get(i + 1);
      var millis = Math.max(1, Duration.between(before.at(), after.at()).toMillis());
      rates[i] = (after.value() - before.value()) * 1000 / millis;
    }
    return rates;
  }

  /// The time to full that justifies an alert; null if there is none.
  ///
  /// Any import or `mkfs` is fast enough to fill a pool in minutes, but ends long before. So
  /// [#toFull] holds only once the growth, without its largest jump, has taken a quarter of the
  /// space that was free. Until then that growth is averaged over at least ten minutes.
  ///
  /// @param samples those from which this rate was computed
  public @Nullable Duration sustainedToFull(List<TimeSeriesSample> samples, double limitBytes) {
    if (toFull == null) {
      return null;
    }
    var last = samples.getLast();
    if (last.value() < limitBytes && hasStopped(samples)) {
      return null;
    }
    var lowest = samples.stream().mapToDouble(TimeSeriesSample::value).min().orElseThrow();
    var sustained = Math.max(0, last.value() - lowest - largestJump(samples));
    if (sustained * MAX_PROJECTION >= limitBytes - last.value()) {
      return toFull;
    }
    var seconds =
        Math.max(
            WINDOW.toSeconds(), Duration.between(samples.getFirst().at(), last.at()).toSeconds());
    var averaged = at(sustained / seconds, last, limitBytes);
    return averaged.fillsWithin(toFull) ? toFull : averaged.toFull();
  }

  /// Whether usage has not grown for [#STOPPED_AFTER].
  private static boolean hasStopped(List<TimeSeriesSample> samples) {
    var last = samples.getLast();
    return samples.reversed().stream()
        .filter(sample -> !sample.at().isAfter(last.at().minus(STOPPED_AFTER)))
        .findFirst()
        .filter(earlier -> earlier.value() >= last.value())
        .isPresent();
  }

  private static double largestJump(List<TimeSeriesSample> samples) {
    var largest = 0.0;
    for (var from = 0; from < samples.size(); from++) {
      for (var to = from + 1; to < samples.size(); to++) {
        var span = Duration.between(samples.get(from).at(), samples.get(to).at());
        if (span.compareTo(to - from <= 2 ? SPLIT_JUMP : JUMP) > 0) {
          break;
        }
        largest = Math.max(largest, samples.get(to).value() - samples.get(from).value());
      }
    }
    return largest;
  }

  /// Whether it is full within `span` at this rate.
  public boolean fillsWithin(Duration span) {
    return toFull != null && toFull.compareTo(span) <= 0;
  }
}
