package io.lumeo.agent.forecast;

import io.lumeo.forecasts.CapacityKind;
import io.lumeo.forecasts.SeriesForecast;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// The time-to-full forecast of one pool or volume, for REST and the command line.
///
/// @param target the resource: `data`, `data-with-group`, `metadata`, `file-system`,
///   `snapshot-store`
/// @param sizeBytes the capacity
/// @param growthBytesPerDay negative when usage shrinks; null with too little data
/// @param fullAt the median (P50) time at which it is full; null if it is not expected to fill
/// @param fullFrom the P10 time
/// @param fullTo the P90 time
/// @param backTestError the mean absolute backtest error in bytes
/// @param isAverted whether an automatic extension prevents it from filling
/// @param basis a description of the method and data
public record ForecastView(
    String system,
    String object,
    String uuid,
    CapacityKind target,
    long sizeBytes,
    long usedBytes,
    @Nullable Long growthBytesPerDay,
    @Nullable Instant fullAt,
    @Nullable Instant fullFrom,
    @Nullable Instant fullTo,
    String confidence,
    @Nullable Long backTestError,
    boolean isAverted,
    String basis) {
  /// The view of a forecast, with the names that the reader knows.
  public static ForecastView of(String system, String object, UsageForecast filling) {
    var forecast = filling.outlook() instanceof SeriesForecast any ? any : null;
    var when = filling.outlook().reaches(filling.limitBytes());
    return new ForecastView(
        system,
        object,
        filling.uuid(),
        filling.resource(),
        Math.round(filling.limitBytes()),
        Math.round(filling.usedBytes()),
        forecast == null ? null : Long.valueOf(Math.round(forecast.growthPerDay())),
        when.likely(),
        when.early(),
        when.late(),
        filling.outlook().confidence(filling.limitBytes()).text(),
        forecast == null ? null : Long.valueOf(Math.round(forecast.meanAbsoluteError())),
        filling.averted(),
        filling.basis());
  }
}
