package io.lumeo.forecasts;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/// One value at one moment, in the unit of its measure.
public record TimeSeriesSample(Instant at, double value) {

  public TimeSeriesSample {
    if (!Double.isFinite(value)) {
      throw new IllegalArgumentException(
          "sample value %s at %s is not finite".formatted(value, at));
    }
  }

  /// The change per `unit` of time from the first sample to the last; 0 if no time lies between
  /// them.
  public static double meanRate(List<TimeSeriesSample> samples, Duration unit) {
    var first = samples.getFirst();
    var last = samples.getLast();
    var millis = Duration.between(first.at(), last.at()).toMillis();
    return millis <= 0 ? 0 : (last.value() - first.value()) * unit.toMillis() / millis;
  }
}
