package io.lumeo.forecasts;

import java.util.Locale;

/// The confidence level of a forecast date.
public enum ForecastConfidence {
  /// Three weeks of history, and in the back-test an error below 2 % of the limit.
  HIGH,
  /// A week of history, and an error below 5 %.
  MEDIUM,
  LOW,
  INSUFFICIENT_DATA;

  /// The display text.
  public String text() {
    return name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
