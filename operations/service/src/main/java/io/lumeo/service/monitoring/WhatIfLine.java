package io.lumeo.service.monitoring;

import io.lumeo.forecasts.WhatIf;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// The effect of a scenario on the day a pool is full.
///
/// @param freedBytes negative for what is taken
/// @param before when it is likely to be full as things are
/// @param after when it would be
/// @param gainedSeconds negative when it comes sooner; null when one of the two is not in sight
public record WhatIfLine(
    String host,
    String object,
    String change,
    long freedBytes,
    @Nullable Instant before,
    @Nullable Instant after,
    @Nullable Long gainedSeconds) {

  static WhatIfLine of(String host, String object, WhatIf whatIf) {
    var gained = whatIf.gained();
    return new WhatIfLine(
        host,
        object,
        whatIf.change(),
        Math.round(whatIf.bytes()),
        whatIf.before().likely(),
        whatIf.after().likely(),
        gained == null ? null : Long.valueOf(gained.toSeconds()));
  }
}
