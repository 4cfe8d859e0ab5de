package io.lumeo.forecasts;

import java.time.Duration;
import java.time.Instant;

/// The aggregate of a series over one period.
///
/// @param last the value at the end of the period
public record SampleAggregate(
    Instant start, Duration length, double minimum, double maximum, double last) {

  public Instant end() {
    return start.plus(length);
  }

  /// The last value, at the end of the period.
  public TimeSeriesSample sample() {
    return new TimeSeriesSample(end(), last);
  }
}
