package io.lumeo.agent.monitoring;

import io.lumeo.agent.forecast.HostForecast;
import io.lumeo.alerts.MetricUnit;
import io.lumeo.forecasts.CapacityKind;
import io.lumeo.forecasts.ExhaustionForecast;
import io.lumeo.forecasts.ForecastResult;
import io.lumeo.forecasts.SeriesForecast;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.forecasts.TimeSeriesSample;
import io.lumeo.reports.PoolUsageTrend;
import io.lumeo.reports.PoolUsageTrend.Band;
import io.lumeo.reports.PoolUsageTrend.Point;
import io.lumeo.storage.Pool;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Builds a pool's usage history and forecast for a report. Pure.
public final class GrowthReportBuilder {
  /// The most points in a chart; more are thinned out evenly.
  private static final int MAX_POINTS = 240;

  private static final Duration AHEAD = Duration.ofDays(30);
  private static final int BANDS = 15;

  private GrowthReportBuilder() {}

  /// The growth of one pool.
  ///
  /// @param history of used bytes, oldest first
  /// @param outlook of the host, or null to show only the history
  /// @return nothing when nothing was ever measured
  static Optional<PoolUsageTrend> of(
      Pool pool, List<TimeSeriesSample> history, @Nullable HostForecast outlook) {
    if (history.isEmpty()) {
      return Optional.empty();
    }
    var ahead =
        outlook == null ? null : outlook.outlook(pool.uuid(), SeriesMetric.DATA_USED).orElse(null);
    var size = pool.dataCapacity().sizeBytes();
    return Optional.of(
        new PoolUsageTrend(
            size,
            points(history),
            ahead instanceof SeriesForecast forecast ? bands(forecast) : List.of(),
            ahead instanceof SeriesForecast forecast
                ? forecast.growthPerDay()
                : TimeSeriesSample.meanRate(history, Duration.ofDays(1)),
            outlook == null ? null : full(outlook, pool),
            confidence(ahead, size),
            basis(ahead)));
  }

  private static List<Point> points(List<TimeSeriesSample> history) {
    var every = Math.max(1, (history.size() + MAX_POINTS - 1) / MAX_POINTS);
    var points = new ArrayList<Point>();
    // From the end, so that the newest is always among them.
    for (var i = history.size() - 1; i >= 0; i -= every) {
      points.addFirst(new Point(history.get(i).at(), history.get(i).value()));
    }
    return points;
  }

  private static List<Band> bands(SeriesForecast forecast) {
    var bands = new ArrayList<Band>();
    for (var i = 0; i <= BANDS; i++) {
      var at = forecast.from().plus(AHEAD.multipliedBy(i).dividedBy(BANDS));
      var band = forecast.at(at);
      bands.add(new Band(at, band.low(), band.likely(), band.high()));
    }
    return bands;
  }

  private static PoolUsageTrend.@Nullable FullDateRange full(HostForecast outlook, Pool pool) {
    var first = ExhaustionForecast.first(outlook.datesOf(pool.uuid())).orElse(null);
    Instant early = first == null ? null : first.when().early();
    return first == null || early == null
        ? null
        : new PoolUsageTrend.FullDateRange(
            early, first.when().likely(), first.when().late(), label(first.kind()));
  }

  static String label(CapacityKind resource) {
    return switch (resource) {
      case DATA -> "data";
      case DATA_WITH_GROUP -> "data, including the volume group's free space,";
      case METADATA -> "metadata";
      case FILE_SYSTEM -> "file system";
      case SNAPSHOT_STORE -> "snapshot store";
    };
  }

  private static String confidence(@Nullable ForecastResult ahead, long size) {
    return ahead == null ? "no forecast" : ahead.confidence((double) size).text();
  }

  public static String basis(@Nullable ForecastResult ahead) {
    return switch (ahead) {
      case SeriesForecast forecast ->
          ("The forecast is a %s fitted to %s of history; the backtest error was %s when"
                  + " predicting %s ahead.")
              .formatted(
                  method(forecast),
                  text(forecast.window()),
                  MetricUnit.BYTES.format(forecast.meanAbsoluteError()),
                  text(forecast.horizon()));
      case ForecastResult.InsufficientData(_, var samples, _) when samples == 0 ->
          "No measurements yet.";
      case ForecastResult.InsufficientData little ->
          "Not enough history: %s available, %s needed."
              .formatted(text(little.history()), text(little.needed()));
      case null -> "";
    };
  }

  private static String method(SeriesForecast forecast) {
    return switch (forecast.method()) {
      case THEIL_SEN_LINE -> "straight line";
      case DAMPED_TREND -> "damped trend";
      case WEEKLY_PATTERN -> "weekly pattern";
    };
  }

  private static String text(Duration span) {
    return MetricUnit.SECONDS.format((double) span.toSeconds());
  }
}
