package io.lumeo.agent.watch;

import io.lumeo.agent.forecast.HostForecast;
import io.lumeo.alerts.Quantity;
import io.lumeo.forecasts.Forecast;
import io.lumeo.forecasts.Full;
import io.lumeo.forecasts.FullDate;
import io.lumeo.forecasts.Measure;
import io.lumeo.forecasts.Outlook;
import io.lumeo.forecasts.Sample;
import io.lumeo.reports.Growth;
import io.lumeo.reports.Growth.Band;
import io.lumeo.reports.Growth.Point;
import io.lumeo.storage.Pool;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Builds a pool's usage history and forecast for a report. Pure.
public final class GrowthReport {
  /// The most points in a chart; more are thinned out evenly.
  private static final int MOST_POINTS = 240;

  private static final Duration AHEAD = Duration.ofDays(30);
  private static final int BANDS = 15;

  private GrowthReport() {}

  /// The growth of one pool.
  ///
  /// @param history of used bytes, oldest first
  /// @param outlook of the host, or null to show only the history
  /// @return nothing when nothing was ever measured
  static Optional<Growth> of(Pool pool, List<Sample> history, @Nullable HostForecast outlook) {
    if (history.isEmpty()) {
      return Optional.empty();
    }
    var ahead =
        outlook == null ? null : outlook.outlook(pool.uuid(), Measure.DATA_USED).orElse(null);
    var size = pool.data().sizeBytes();
    return Optional.of(
        new Growth(
            size,
            points(history),
            ahead instanceof Forecast forecast ? bands(forecast) : List.of(),
            ahead instanceof Forecast forecast
                ? forecast.growthPerDay()
                : Sample.meanRate(history, Duration.ofDays(1)),
            outlook == null ? null : full(outlook, pool),
            confidence(ahead, size),
            basis(ahead)));
  }

  private static List<Point> points(List<Sample> history) {
    var every = Math.max(1, (history.size() + MOST_POINTS - 1) / MOST_POINTS);
    var points = new ArrayList<Point>();
    // From the end, so that the newest is always among them.
    for (var i = history.size() - 1; i >= 0; i -= every) {
      points.addFirst(new Point(history.get(i).at(), history.get(i).value()));
    }
    return points;
  }

  private static List<Band> bands(Forecast forecast) {
    var bands = new ArrayList<Band>();
    for (var i = 0; i <= BANDS; i++) {
      var at = forecast.from().plus(AHEAD.multipliedBy(i).dividedBy(BANDS));
      var band = forecast.at(at);
      bands.add(new Band(at, band.low(), band.likely(), band.high()));
    }
    return bands;
  }

  private static Growth.@Nullable Full full(HostForecast outlook, Pool pool) {
    var first = FullDate.first(outlook.datesOf(pool.uuid())).orElse(null);
    Instant early = first == null ? null : first.when().early();
    return first == null || early == null
        ? null
        : new Growth.Full(early, first.when().likely(), first.when().late(), word(first.what()));
  }

  static String word(Full what) {
    return switch (what) {
      case DATA -> "data";
      case DATA_WITH_GROUP -> "data, including the volume group's free space,";
      case METADATA -> "metadata";
      case FILE_SYSTEM -> "file system";
      case SNAPSHOT_STORE -> "snapshot store";
    };
  }

  private static String confidence(@Nullable Outlook ahead, long size) {
    return ahead == null ? "no forecast" : ahead.confidence((double) size).text();
  }

  public static String basis(@Nullable Outlook ahead) {
    return switch (ahead) {
      case Forecast forecast ->
          "A %s fitted to %s of history; the backtest error was %s at a horizon of %s."
              .formatted(
                  method(forecast),
                  text(forecast.window()),
                  Quantity.BYTES.text(forecast.meanAbsoluteError()),
                  text(forecast.horizon()));
      case Outlook.TooLittleData(_, var samples, _) when samples == 0 ->
          "No measurements yet.";
      case Outlook.TooLittleData little ->
          "Not enough history: %s available, %s needed."
              .formatted(text(little.history()), text(little.needed()));
      case null -> "";
    };
  }

  private static String method(Forecast forecast) {
    return switch (forecast.method()) {
      case THEIL_SEN_LINE -> "straight line";
      case DAMPED_TREND -> "damped trend";
      case WEEKLY_PATTERN -> "weekly pattern";
    };
  }

  private static String text(Duration span) {
    return Quantity.SECONDS.text((double) span.toSeconds());
  }
}
