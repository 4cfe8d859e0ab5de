package io.lumeo.cli.operations;

import io.lumeo.agent.watch.ForecastView;
import io.lumeo.agent.watch.OnDemandMonitoring;
import io.lumeo.agent.watch.UsageForecast;
import io.lumeo.cli.Printer;
import io.lumeo.cli.Printer.Column;
import io.lumeo.cli.Size;
import io.lumeo.forecasts.Forecast;
import io.lumeo.forecasts.Full;
import io.lumeo.forecasts.Measure;
import io.lumeo.forecasts.Method;
import io.lumeo.forecasts.OverProvisioning;
import io.lumeo.problem.Remedy;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One row of `lumeo forecast`: the forecast as REST has it, how it was made, and what to do.
/// Method and spans are null where there are too few measurements.
///
/// @param windowSeconds how much history it rests on
/// @param errorAfterSeconds how far ahead the method had to foresee for its `backTestError`
/// @param help what would move the date, if anything is known that would
/// @param promised how much more a pool's data have promised than they have; null of all else
/// @param levels what it passes on the way
/// @param first whether its host runs out of it first
/// @param remedies commands to paste, or sentences; empty where there is no need yet
public record ForecastLine(
    ForecastView forecast,
    @Nullable Method method,
    @Nullable Long windowSeconds,
    @Nullable Long errorAfterSeconds,
    @Nullable String help,
    @Nullable Promised promised,
    List<UsageForecast.Level> levels,
    boolean first,
    List<String> remedies) {
  static final List<Column<ForecastView>> COLUMNS =
      List.of(
          Column.text("HOST", ForecastView::system),
          Column.text("OBJECT", ForecastView::object),
          Column.text("FULL", view -> words(view) + (view.isAverted() ? " (extended before)" : "")),
          Column.number("USED", view -> Size.human(view.usedBytes())),
          Column.number("LIMIT", view -> Size.human(view.sizeBytes())),
          Column.number("A DAY", view -> signed(view.growthBytesPerDay())),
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

  /// The sizes of a pool's volumes, as multiples of what it has.
  ///
  /// @param ratio without snapshots
  /// @param ratioWithSnapshots with them
  /// @param ratioOfReachable without them, of what the pool can be extended to
  /// @param meaning all of it in a sentence
  public record Promised(
      double ratio, double ratioWithSnapshots, double ratioOfReachable, String meaning) {
    static Promised of(OverProvisioning promises) {
      return new Promised(
          promises.ratio(),
          promises.ratioWithSnapshots(),
          promises.ratioOfReachable(),
          promises.text());
    }
  }

  static ForecastLine of(SystemForecast host, UsageForecast usage, boolean withRemedies) {
    var forecast = usage.outlook() instanceof Forecast any ? any : null;
    var promises = host.outlook().promises().get(usage.uuid());
    return new ForecastLine(
        ForecastView.of(host.names().systemName(), host.name(usage.uuid()), usage),
        forecast == null ? null : forecast.method(),
        forecast == null ? null : Long.valueOf(forecast.window().toSeconds()),
        forecast == null ? null : Long.valueOf(forecast.horizon().toSeconds()),
        help(host, usage),
        usage.what() == Full.DATA && promises != null ? Promised.of(promises) : null,
        usage.levels(),
        usage.first(),
        withRemedies
            ? usage.remedies(host.advisor()).stream().map(Remedy::line).toList()
            : List.of());
  }

  private static @Nullable String help(SystemForecast host, UsageForecast usage) {
    return usage.averted() || usage.what().used() != Measure.DATA_USED
        ? null
        : host.inventory()
            .pool(usage.uuid())
            .flatMap(pool -> OnDemandMonitoring.relief(host.outlook(), pool))
            .orElse(null);
  }

  /// Prints a table of all, and below it what to do.
  static void printOverview(Printer printer, List<ForecastLine> lines) {
    printer.table(lines.stream().map(ForecastLine::forecast).toList(), COLUMNS);
    if (!lines.isEmpty() && lines.stream().allMatch(line -> line.method() == null)) {
      printer.line(
          "There is too little history for dates, so the fullest comes first. 'lumeo up' and the agent collect it.");
    }
    for (var line : lines) {
      var view = line.forecast;
      if (line.first) {
        printer.line(
            "First on %s: the %s of %s.".formatted(view.system(), words(view), view.object()));
      }
    }
    lines.forEach(line -> line.printRemedies(printer));
  }

  void printDetails(Printer printer) {
    printer.table(List.of(forecast), COLUMNS);
    printer.line("%s Confidence: %s.".formatted(forecast.basis(), forecast.confidence()));
    if (promised != null) {
      printer.line("Promised: %s.".formatted(promised.meaning()));
    }
    if (help != null) {
      printer.line("What would help: %s.".formatted(help));
    }
    if (method != null) {
      printer.table(levels, LEVELS);
    }
    printRemedies(printer);
  }

  private void printRemedies(Printer printer) {
    printer.steps(
        "To make room for the %s of %s:".formatted(words(forecast), forecast.object()), remedies);
  }

  /// What of it fills, for people.
  private static String words(ForecastView view) {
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
    return bytes == null ? null : (bytes < 0 ? "-" : "+") + Size.human(Math.abs(bytes));
  }

  static @Nullable String day(@Nullable Instant at) {
    return at == null ? null : at.atOffset(ZoneOffset.UTC).toLocalDate().toString();
  }
}
