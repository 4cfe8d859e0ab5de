package io.lumeo.service.monitoring;

import io.lumeo.agent.forecast.ForecastView;
import io.lumeo.agent.forecast.UsageForecast;
import io.lumeo.agent.watch.OnDemandMonitoring;
import io.lumeo.forecasts.Forecast;
import io.lumeo.forecasts.Full;
import io.lumeo.forecasts.Measure;
import io.lumeo.forecasts.OverProvisioning;
import io.lumeo.forecasts.trend.Method;
import io.lumeo.problem.Remedy;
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
}
