package io.lumeo.agent.forecast;

import io.lumeo.forecasts.Forecast;
import io.lumeo.forecasts.Full;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// When one pool or volume is full, as REST and the command line show it.
///
/// @param target what of it: `data`, `data-with-group`, `metadata`, `file-system`, `snapshot-store`
/// @param sizeBytes at which it is full
/// @param growthBytesPerDay negative when it shrinks; null when too little was measured
/// @param fullAt when it is as likely as not to be full; null when that is not foreseen
/// @param fullFrom when it is in one of ten cases
/// @param fullTo when it is in nine of ten
/// @param backTestError by how many bytes the method was off when it had to foresee what was known
/// @param isAverted whether something extends it in time
/// @param basis how that was found
public record ForecastView(
    String system,
    String object,
    String uuid,
    Full target,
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
    var forecast = filling.outlook() instanceof Forecast any ? any : null;
    var when = filling.outlook().reaches(filling.limitBytes());
    return new ForecastView(
        system,
        object,
        filling.uuid(),
        filling.what(),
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
