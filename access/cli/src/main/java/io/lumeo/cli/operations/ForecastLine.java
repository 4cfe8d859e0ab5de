package io.lumeo.cli.operations;

import io.lumeo.agent.watch.UsageForecast;
import io.lumeo.cli.Printer.Column;
import io.lumeo.cli.Size;
import io.lumeo.forecasts.Crossing;
import io.lumeo.forecasts.Forecast;
import io.lumeo.forecasts.Full;
import io.lumeo.forecasts.Method;
import io.lumeo.forecasts.OverProvisioning;
import io.lumeo.storage.Advice;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One row of `lumeo forecast`. The forecast fields are null where there are too few measurements.
///
/// @param what of it is full
/// @param growthBytesPerDay negative when it shrinks
/// @param windowSeconds how much history that rests on
/// @param errorBytes by how much the method was off when it had to foresee what was already known,
///   `errorAfterSeconds` ahead
/// @param early by when it is full in one of ten cases
/// @param likely in half of them
/// @param late in nine of ten
/// @param basis how that was found, in a sentence
/// @param help what would move the date, if anything is known that would
/// @param promised how much more a pool's data have promised than they have; null of all else
/// @param levels what it passes on the way
/// @param averted whether something extends it in time
/// @param first whether its host runs out of it first
/// @param remedies commands to paste, or sentences; empty where there is no need yet
public record ForecastLine(
    String host,
    String object,
    String uuid,
    Full what,
    long usedBytes,
    long limitBytes,
    @Nullable Long growthBytesPerDay,
    @Nullable Long windowSeconds,
    @Nullable Method method,
    @Nullable Long errorBytes,
    @Nullable Long errorAfterSeconds,
    @Nullable Instant early,
    @Nullable Instant likely,
    @Nullable Instant late,
    String confidence,
    String basis,
    @Nullable String help,
    @Nullable Promised promised,
    List<Level> levels,
    boolean averted,
    boolean first,
    List<String> remedies) {
  static final List<Column<ForecastLine>> COLUMNS =
      List.of(
          Column.text("HOST", ForecastLine::host),
          Column.text("OBJECT", ForecastLine::object),
          Column.text("FULL", line -> line.words() + (line.averted() ? " (extended before)" : "")),
          Column.number("USED", line -> Size.human(line.usedBytes())),
          Column.number("LIMIT", line -> Size.human(line.limitBytes())),
          Column.number("A DAY", ForecastLine::perDay),
          Column.text("EARLY", line -> day(line.early())),
          Column.text("LIKELY", line -> day(line.likely())),
          Column.text("LATE", line -> day(line.late())),
          Column.text("CONFIDENCE", ForecastLine::confidence));

  static final List<Column<Level>> LEVELS =
      List.of(
          Column.text("LEVEL", Level::name),
          Column.number("FROM", level -> level.percent() + " %"),
          Column.text("EARLY", level -> day(level.early())),
          Column.text("LIKELY", level -> day(level.likely())),
          Column.text("LATE", level -> day(level.late())));

  /// Something that is passed on the way to being full: `warning`, `critical`, `full`.
  public record Level(
      String name,
      long percent,
      @Nullable Instant early,
      @Nullable Instant likely,
      @Nullable Instant late) {
    private static Level of(UsageForecast.Level level) {
      return new Level(
          level.name(),
          Math.round(level.share() * 100),
          level.when().early(),
          level.when().likely(),
          level.when().late());
    }
  }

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

  static ForecastLine of(
      String host,
      String object,
      UsageForecast filling,
      @Nullable String help,
      @Nullable Promised promised,
      List<Advice> remedies) {
    var forecast = filling.outlook() instanceof Forecast any ? any : null;
    Crossing when = filling.outlook().reaches(filling.limitBytes());
    return new ForecastLine(
        host,
        object,
        filling.uuid(),
        filling.what(),
        Math.round(filling.usedBytes()),
        Math.round(filling.limitBytes()),
        forecast == null ? null : Long.valueOf(Math.round(forecast.growthPerDay())),
        forecast == null ? null : Long.valueOf(forecast.window().toSeconds()),
        forecast == null ? null : forecast.method(),
        forecast == null ? null : Long.valueOf(Math.round(forecast.meanAbsoluteError())),
        forecast == null ? null : Long.valueOf(forecast.horizon().toSeconds()),
        when.early(),
        when.likely(),
        when.late(),
        filling.outlook().confidence(filling.limitBytes()).text(),
        filling.basis(),
        help,
        promised,
        filling.levels().stream().map(Level::of).toList(),
        filling.averted(),
        filling.first(),
        remedies.stream().map(Advice::line).toList());
  }

  /// What of it fills, for people.
  String words() {
    return switch (what) {
      case DATA -> "data";
      case DATA_WITH_GROUP -> "data, fully extended";
      case METADATA -> "metadata";
      case FILE_SYSTEM -> "file system";
      case SNAPSHOT_STORE -> "snapshot store";
    };
  }

  private @Nullable String perDay() {
    return growthBytesPerDay == null ? null : signed(growthBytesPerDay);
  }

  /// With its sign: `+1.5 GiB`.
  static String signed(long bytes) {
    return (bytes < 0 ? "-" : "+") + Size.human(Math.abs(bytes));
  }

  static @Nullable String day(@Nullable Instant at) {
    return at == null ? null : at.atOffset(ZoneOffset.UTC).toLocalDate().toString();
  }
}
