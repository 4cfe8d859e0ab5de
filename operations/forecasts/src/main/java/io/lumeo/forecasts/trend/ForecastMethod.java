package io.lumeo.forecasts.trend;

/// The forecast methods, simplest first. On a tie the simpler is used.
public enum ForecastMethod {
  /// A straight line through the median of all slopes between two points (Theil, Sen): a quarter of
  /// the points may be anywhere without moving it.
  THEIL_SEN_LINE,
  /// Exponential smoothing with a damped trend (Holt; Gardner).
  DAMPED_TREND,
  /// A damped trend with weekly seasonality (Holt, Winters).
  WEEKLY_PATTERN
}
