package io.lumeo.service.monitoring;

import io.lumeo.forecasts.WhatIfForecast;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// The effect of a scenario on the date when a pool is full.
///
/// @param freedBytes negative if space is consumed
/// @param before the likely date without the scenario
/// @param after the likely date with it
/// @param gainedSeconds negative if the pool fills sooner; null if either date is beyond the
///   horizon
public record WhatIfRow(
    String host,
    String object,
    String change,
    long freedBytes,
    @Nullable Instant before,
    @Nullable Instant after,
    @Nullable Long gainedSeconds) {

  static WhatIfRow of(String host, String object, WhatIfForecast whatIf) {
    var gained = whatIf.gained();
    return new WhatIfRow(
        host,
        object,
        whatIf.change(),
        Math.round(whatIf.bytes()),
        whatIf.before().likely(),
        whatIf.after().likely(),
        gained == null ? null : Long.valueOf(gained.toSeconds()));
  }
}
