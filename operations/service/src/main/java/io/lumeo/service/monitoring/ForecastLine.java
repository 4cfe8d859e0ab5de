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

/// One row of `lumeo forecast`: the forecast, its method and remedies. The method and durations are
/// null if there are too few samples.
///
/// @param windowSeconds the length of the history used
/// @param errorAfterSeconds the horizon at which `backTestError` was measured
/// @param help an action that would delay the date, if one is known
/// @param promised the over-provisioning of a pool's data; otherwise null
/// @param levels the thresholds crossed on the way
/// @param first whether this resource runs out first on its host
/// @param remedies commands or instructions; empty if no action is needed yet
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

  /// The total size of a pool's volumes relative to its capacity.
  ///
  /// @param ratio excluding snapshots
  /// @param ratioWithSnapshots including snapshots
  /// @param ratioOfReachable excluding snapshots, relative to the pool's maximum size
  /// @param meaning a one-sentence summary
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
