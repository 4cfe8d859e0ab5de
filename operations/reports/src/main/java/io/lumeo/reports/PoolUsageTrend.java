package io.lumeo.reports;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A pool's usage history and forecast.
///
/// @param sizeBytes the pool's capacity
/// @param history in chronological order
/// @param forecast in chronological order, after the history; empty without a forecast
/// @param bytesPerDay the median growth; negative if usage shrinks
/// @param full when the pool will be full, or null if beyond the forecast horizon
/// @param confidence such as `high` or `insufficient data`
/// @param basis a description of the model and its error
public record PoolUsageTrend(
    long sizeBytes,
    List<Point> history,
    List<Band> forecast,
    double bytesPerDay,
    @Nullable FullDateRange full,
    String confidence,
    String basis) {

  public PoolUsageTrend {
    history = List.copyOf(history);
    forecast = List.copyOf(forecast);
  }

  /// The usage at a moment.
  public record Point(Instant at, double bytes) {}

  /// The forecast for a moment: P10, P50 and P90.
  public record Band(Instant at, double low, double middle, double high) {}

  /// The date on which the pool is full: P10, P50 and P90.
  ///
  /// @param middle null if beyond the horizon
  /// @param late null if beyond the horizon
  /// @param resource such as `data` or `metadata`
  public record FullDateRange(
      Instant early, @Nullable Instant middle, @Nullable Instant late, String resource) {}
}
