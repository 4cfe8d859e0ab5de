package io.lumeo.forecasts;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// The forecast times at which a series reaches a limit; null means not within two years.
///
/// @param early the 10th percentile (P10)
/// @param likely the median (P50)
/// @param late the 90th percentile (P90)
public record LimitCrossingEstimate(
    @Nullable Instant early, @Nullable Instant likely, @Nullable Instant late) {
  private static final LimitCrossingEstimate NEVER = new LimitCrossingEstimate(null, null, null);

  /// Returns the estimate for a limit that is not reached within two years, or whose date is
  /// unknown.
  public static LimitCrossingEstimate never() {
    return NEVER;
  }

  /// Whether the limit may be reached within two years.
  public boolean isPredicted() {
    return early != null;
  }

  /// Whether the early date (P10) is within `span` from now.
  public boolean mayOccurWithin(Duration span, Instant now) {
    return early != null && !early.isAfter(now.plus(span));
  }
}
