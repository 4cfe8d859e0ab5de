package io.lumeo.cli.operations;

import io.lumeo.agent.forecast.ForecastView;
import io.lumeo.agent.forecast.UsageForecast;
import io.lumeo.cli.ByteSize;
import io.lumeo.cli.ResultPrinter;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.monitoring.CapacityPlanRow;
import io.lumeo.service.monitoring.ForecastRow;
import io.lumeo.service.monitoring.LoadForecastRow;
import io.lumeo.service.monitoring.WhatIfRow;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Formats forecasts as text.
final class ForecastFormatter {

  static final List<Column<ForecastView>> COLUMNS =
      List.of(
          Column.text("SYSTEM", ForecastView::system),
          Column.text("OBJECT", ForecastView::object),
          Column.text(
              "RESOURCE", view -> targetLabel(view) + (view.isAverted() ? " (auto-extends)" : "")),
          Column.number("ALLOCATED", view -> ByteSize.format(view.usedBytes())),
          Column.number("CAPACITY", view -> ByteSize.format(view.sizeBytes())),
          Column.number("PER DAY", view -> signed(view.growthBytesPerDay())),
          Column.text("EARLY", view -> day(view.fullFrom())),
          Column.text("LIKELY", view -> day(view.fullAt())),
          Column.text("LATE", view -> day(view.fullTo())),
          Column.text("CONFIDENCE", ForecastView::confidence));

  private static final List<Column<UsageForecast.Level>> LEVELS =
      List.of(
          Column.text("LEVEL", UsageForecast.Level::name),
          Column.number("FROM", level -> Math.round(level.share() * 100) + " %"),
          Column.text("EARLY", level -> day(level.when().early())),
          Column.text("LIKELY", level -> day(level.when().likely())),
          Column.text("LATE", level -> day(level.when().late())));

  static final List<Column<LoadForecastRow>> LOADS =
      List.of(
          Column.text("SYSTEM", LoadForecastRow::host),
          Column.text("VOLUME", LoadForecastRow::object),
          Column.text("MEASURED", LoadForecastRow::layout),
          Column.number("LOAD", line -> line.percent() + " %"),
          Column.text("EARLY", line -> day(line.early())),
          Column.text("LIKELY", line -> day(line.likely())),
          Column.text("LATE", line -> day(line.late())),
          Column.text("CONFIDENCE", LoadForecastRow::confidence));

  static final List<Column<CapacityPlanRow>> PURCHASES =
      List.of(
          Column.text("SYSTEM", line -> line.host().isEmpty() ? "all" : line.host()),
          Column.text("GROUP", CapacityPlanRow::group),
          Column.number("HAS", line -> ByteSize.format(line.capacityBytes())),
          Column.number("NEEDS", line -> ByteSize.format(line.neededBytes())),
          Column.number("MISSING", line -> HumanFormat.requiredBytes(line.missingBytes())),
          Column.number("NO FORECAST", CapacityPlanRow::unknown));

  static final List<Column<WhatIfRow>> SCENARIOS =
      List.of(
          Column.text("SYSTEM", WhatIfRow::host),
          Column.text("OBJECT", WhatIfRow::object),
          Column.text("WHAT IF", WhatIfRow::change),
          Column.number("FREES", line -> signed(line.freedBytes())),
          Column.text("FULL NOW", line -> day(line.before())),
          Column.text("FULL THEN", line -> day(line.after())),
          Column.text("GAINED", ForecastFormatter::gained));

  private ForecastFormatter() {}

  /// Prints a summary table, followed by the remedies.
  static void printOverview(ResultPrinter printer, List<ForecastRow> lines) {
    printer.table(lines.stream().map(ForecastRow::forecast).toList(), COLUMNS);
    if (!lines.isEmpty() && lines.stream().allMatch(line -> line.method() == null)) {
      printer.line(
          "Not enough history for a forecast; sorted by usage. A running server or agent collects history.");
    }
    for (var line : lines) {
      var view = line.forecast();
      if (line.first()) {
        printer.line(
            "First to fill on %s: the %s of %s."
                .formatted(view.system(), targetLabel(view), view.object()));
      }
    }
    lines.forEach(line -> printRemedies(printer, line));
  }

  static void printDetails(ResultPrinter printer, ForecastRow line) {
    printer.table(List.of(line.forecast()), COLUMNS);
    printer.line(
        "%s Confidence: %s.".formatted(line.forecast().basis(), line.forecast().confidence()));
    if (line.overProvisioning() != null) {
      printer.line("Provisioned: %s.".formatted(line.overProvisioning().description()));
    }
    if (line.help() != null) {
      printer.line("To improve the forecast: %s.".formatted(line.help()));
    }
    if (line.method() != null) {
      printer.table(line.levels(), LEVELS);
    }
    printRemedies(printer, line);
  }

  private static void printRemedies(ResultPrinter printer, ForecastRow line) {
    printer.steps(
        "To add space for the %s of %s:"
            .formatted(targetLabel(line.forecast()), line.forecast().object()),
        line.remedies());
  }

  private static String targetLabel(ForecastView view) {
    return switch (view.target()) {
      case DATA -> "data";
      case DATA_WITH_GROUP -> "data, fully extended";
      case METADATA -> "metadata";
      case FILE_SYSTEM -> "file system";
      case SNAPSHOT_STORE -> "snapshot store";
    };
  }

  /// With its sign: `+1.5 GiB`.
  static @Nullable String signed(@Nullable Long bytes) {
    return bytes == null ? null : (bytes < 0 ? "-" : "+") + ByteSize.format(Math.abs(bytes));
  }

  static @Nullable String day(@Nullable Instant at) {
    return at == null ? null : at.atOffset(ZoneOffset.UTC).toLocalDate().toString();
  }

  private static @Nullable String gained(WhatIfRow line) {
    return line.gainedSeconds() == null
        ? null
        : "%+d days".formatted(Duration.ofSeconds(line.gainedSeconds()).toDays());
  }

  static String highLoad(LoadForecastRow load) {
    var likely = load.likely();
    var when =
        load.percent() >= 100 || likely == null
            ? ""
            : ", and will likely reach the limit on "
                + likely.atOffset(ZoneOffset.UTC).toLocalDate();
    return "On %s, %s uses %d %% of the random IOPS that a %s volume can deliver on this machine%s."
        .formatted(load.host(), load.object(), load.percent(), load.layout(), when);
  }
}
