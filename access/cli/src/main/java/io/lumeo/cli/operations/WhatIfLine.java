package io.lumeo.cli.operations;

import io.lumeo.cli.Printer.Column;
import io.lumeo.forecasts.WhatIf;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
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
  static final List<Column<WhatIfLine>> COLUMNS =
      List.of(
          Column.text("HOST", WhatIfLine::host),
          Column.text("OBJECT", WhatIfLine::object),
          Column.text("WHAT IF", WhatIfLine::change),
          Column.number("FREES", line -> ForecastLine.signed(line.freedBytes())),
          Column.text("FULL NOW", line -> ForecastLine.day(line.before())),
          Column.text("FULL THEN", line -> ForecastLine.day(line.after())),
          Column.text("GAINED", WhatIfLine::gained));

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

  private @Nullable String gained() {
    return gainedSeconds == null
        ? null
        : "%+d days".formatted(Duration.ofSeconds(gainedSeconds).toDays());
  }
}
