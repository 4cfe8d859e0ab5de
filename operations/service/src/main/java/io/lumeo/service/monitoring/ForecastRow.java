package io.lumeo.service.monitoring;

import io.lumeo.agent.forecast.ForecastView;
import io.lumeo.agent.forecast.UsageForecast;
import io.lumeo.agent.monitoring.OnDemandMonitoring;
import io.lumeo.forecasts.CapacityKind;
import io.lumeo.forecasts.OverProvisioningRatio;
import io.lumeo.forecasts.SeriesForecast;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.forecasts.trend.ForecastMethod;
import io.lumeo.problem.ProblemView;
import io.lumeo.problem.Remedy;
import io.lumeo.service.StorageSystemForecast;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One row of `lumeo forecast`: the forecast, its method and remedies. The method and durations are
/// null if there are too few samples.
///
/// @param windowSeconds the length of the history used
/// @param errorAfterSeconds the horizon at which `backTestError` was measured
/// @param help an action that would delay the date, if one is known
/// @param overProvisioning the over-provisioning of a pool's data; otherwise null
/// @param levels the thresholds crossed on the way
/// @param first whether this resource runs out first on its host
/// @param remedies commands or instructions; empty if no action is needed yet
/// @param steps the same remedies as fields
public record ForecastRow(
    ForecastView forecast,
    @Nullable ForecastMethod method,
    @Nullable Long windowSeconds,
    @Nullable Long errorAfterSeconds,
    @Nullable String help,
    @Nullable ProvisioningRatios overProvisioning,
    List<UsageForecast.Level> levels,
    boolean first,
    List<String> remedies,
    List<ProblemView.RemedyStep> steps) {

  /// The total size of a pool's volumes relative to its capacity.
  ///
  /// @param ratio excluding snapshots
  /// @param ratioWithSnapshots including snapshots
  /// @param ratioOfReachable excluding snapshots, relative to the pool's maximum size
  /// @param description a one-sentence summary
  public record ProvisioningRatios(
      double ratio, double ratioWithSnapshots, double ratioOfReachable, String description) {
    static ProvisioningRatios of(OverProvisioningRatio ratios) {
      return new ProvisioningRatios(
          ratios.ratio(), ratios.ratioWithSnapshots(), ratios.ratioOfReachable(), ratios.text());
    }
  }

  static ForecastRow of(StorageSystemForecast host, UsageForecast usage, boolean withRemedies) {
    var forecast = usage.outlook() instanceof SeriesForecast any ? any : null;
    var ratios = host.outlook().provisioning().get(usage.uuid());
    var remedies = withRemedies ? usage.remedies(host.advisor()) : List.<Remedy>of();
    return new ForecastRow(
        ForecastView.of(host.names().systemName(), host.name(usage.uuid()), usage),
        forecast == null ? null : forecast.method(),
        forecast == null ? null : Long.valueOf(forecast.window().toSeconds()),
        forecast == null ? null : Long.valueOf(forecast.horizon().toSeconds()),
        help(host, usage),
        usage.resource() == CapacityKind.DATA && ratios != null
            ? ProvisioningRatios.of(ratios)
            : null,
        usage.levels(),
        usage.first(),
        remedies.stream().map(Remedy::line).toList(),
        remedies.stream().map(ProblemView.RemedyStep::of).toList());
  }

  private static @Nullable String help(StorageSystemForecast host, UsageForecast usage) {
    return usage.averted() || usage.resource().used() != SeriesMetric.DATA_USED
        ? null
        : host.inventory()
            .pool(usage.uuid())
            .flatMap(pool -> OnDemandMonitoring.relief(host.outlook(), pool))
            .orElse(null);
  }
}
