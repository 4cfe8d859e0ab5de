package io.lumeo.reports;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A pool's usage history and forecast.
///
/// @param sizeBytes what there is, which the use grows towards
/// @param history in order of time
/// @param forecast in order of time, after the history; empty without a forecast
/// @param bytesPerDay the median forecast, negative when it shrinks
/// @param full when it will be full, or null if not within sight
/// @param confidence such as `high` or `insufficient data`
/// @param basis the model and its error, in words
public record Growth(
    long sizeBytes,
    List<Point> history,
    List<Band> forecast,
    double bytesPerDay,
    @Nullable Full full,
    String confidence,
    String basis) {

  public Growth {
    history = List.copyOf(history);
    forecast = List.copyOf(forecast);
  }

  /// The usage at a moment.
  public record Point(Instant at, double bytes) {}

  /// The forecast for a moment: P10, P50 and P90.
  public record Band(Instant at, double low, double middle, double high) {}

  /// The full date: P10, P50 and P90.
  ///
  /// @param middle null if not within sight
  /// @param late null if not within sight
  /// @param what such as `data` or `metadata`
  public record Full(
      Instant early, @Nullable Instant middle, @Nullable Instant late, String what) {}
}
