package io.lumeo.forecasts;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// The effect of freeing or allocating space on the time to full.
///
/// @param bytes the space freed; negative if allocated
/// @param before the forecast without the change
/// @param after the forecast with the change
public record WhatIfForecast(
    String change, double bytes, LimitCrossingEstimate before, LimitCrossingEstimate after) {

  /// Forecasts with `bytes` more free space.
  ///
  /// @param change a description: `keep 6 monthly snapshots instead of 12`
  public static WhatIfForecast freed(
      String change, double bytes, ForecastResult used, double limitBytes) {
    return new WhatIfForecast(
        change, bytes, used.reaches(limitBytes), used.reaches(limitBytes + bytes));
  }

  /// The time gained at P50; negative if time is lost, null if either date is beyond two years.
  public @Nullable Duration gained() {
    var from = before.likely();
    var to = after.likely();
    return from == null || to == null ? null : Duration.between(from, to);
  }
}
