package io.lumeo.forecasts;

import java.time.Duration;
import java.time.Instant;

/// The resolutions at which samples are kept: the older, the coarser. Periods start at multiples of
/// their length since the epoch, so days are UTC days.
///
/// Retention counts periods that have data, not calendar days, so neither downtime nor a clock jump
/// loses history.
public enum SampleResolution {
  MINUTE(1, Duration.ofDays(2)),
  QUARTER_HOUR(15, Duration.ofDays(30)),
  DAY(24 * 60, Duration.ofDays(731));

  private static final int MAX_POINTS = 2_000;

  private final int minutes;
  private final Duration retention;

  SampleResolution(int minutes, Duration retention) {
    this.minutes = minutes;
    this.retention = retention;
  }

  public Duration length() {
    return Duration.ofMinutes(minutes);
  }

  /// How much measured time is kept.
  public Duration retention() {
    return retention;
  }

  /// The finest resolution that reaches back to `from` with no more points than a picture or a
  /// forecast can use: minutes for a day and a third, quarters of an hour for three weeks.
  public static SampleResolution forRange(Instant from, Instant now) {
    var age = Duration.between(from, now);
    for (var resolution : values()) {
      if (age.compareTo(resolution.length().multipliedBy(MAX_POINTS)) <= 0) {
        return resolution;
      }
    }
    return DAY;
  }

  int minutes() {
    return minutes;
  }

  int keptPeriods() {
    return (int) (retention.toSeconds() / length().toSeconds());
  }

  /// The start of the period that holds `minute`, both in minutes since the epoch.
  long startOf(long minute) {
    return Math.floorDiv(minute, minutes) * minutes;
  }
}
