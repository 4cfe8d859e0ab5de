package io.lumeo.agent.monitoring;

import io.lumeo.agent.forecast.AutoExtendRuleSet;
import io.lumeo.changes.AdmissionCheck;
import io.lumeo.configuration.Configuration;
import io.lumeo.forecasts.Forecaster;
import io.lumeo.forecasts.OverProvisioningRatio;
import io.lumeo.forecasts.SeriesForecast;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.forecasts.TimeSeriesStore;
import io.lumeo.state.StateDatabase;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import io.lumeo.storage.plan.Change;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Checks new and growing thin volumes against the over-provisioning limits.
///
/// @param state what the agent has measured, if it has
public record OverProvisioningGuard(Configuration configuration, Optional<StateDatabase> state) {
  private static final Duration HISTORY = Duration.ofDays(60);

  /// Whether a change can add provisioned space, and so needs the check.
  public static boolean appliesTo(Change change) {
    return change instanceof Change.CreateVolume
        || change instanceof Change.CreateClone
        || change instanceof Change.ExtendVolume;
  }

  /// The part of the system that the check of a change needs. Snapshots do not count towards the
  /// limits.
  public static InventoryScope scopeOf(Change change) {
    return InventoryScope.of("", change.subject())
        .to(InventoryScope.Depth.VOLUMES)
        .probingContent();
  }

  /// Checks a change.
  public AdmissionCheck.Verdict check(Inventory inventory, Change change, Instant now) {
    Optional<Provision> promise =
        switch (change) {
          case Change.CreateVolume create ->
              Optional.of(
                  new Provision(
                      inventory.dataPool(create.pool()).map(Pool::uuid).orElse(create.pool()),
                      create.sizeBytes()));
          case Change.CreateClone clone ->
              inventory.volume(clone.source()).map(it -> Provision.of(it, it.sizeBytes()));
          case Change.ExtendVolume to ->
              inventory
                  .volume(to.volume())
                  .map(it -> Provision.of(it, to.sizeBytes() - it.sizeBytes()))
                  .filter(more -> more.bytes() > 0);
          default -> Optional.empty();
        };
    return promise
        .map(it -> check(inventory, inventory.pool(it.pool()), it, now))
        .orElse(new AdmissionCheck.Allowed());
  }

  /// The provisioned space that a change adds to a pool.
  private record Provision(String pool, long bytes) {
    static Provision of(Volume like, long bytes) {
      return new Provision(like.dataPool(), bytes);
    }
  }

  private AdmissionCheck.Verdict check(
      Inventory inventory, Optional<Pool> pool, Provision promise, Instant now) {
    if (pool.isEmpty() || !pool.get().isThin()) {
      return new AdmissionCheck.Allowed();
    }
    var limits = configuration.overProvisioning();
    var terms = new AutoExtendRuleSet(configuration.growth());
    var admission =
        OverProvisioningRatio.of(inventory, pool.get(), terms.reachableBytes(inventory, pool.get()))
            .admit(
                promise.bytes(),
                pool.get().dataCapacity().freeBytes(),
                dayGrowthBytes(inventory.system(), pool.get(), now),
                limits.provisionedPercent() / 100.0,
                limits.freePercent() / 100.0);
    if (admission.admitted()) {
      return new AdmissionCheck.Allowed();
    }
    return switch (limits.action()) {
      case WARN -> new AdmissionCheck.Warned(admission.reason());
      case REFUSE -> new AdmissionCheck.Rejected(admission.reason());
    };
  }

  /// One day's growth at P90; 0 if unknown.
  private double dayGrowthBytes(String system, Pool pool, Instant now) {
    var key = new SeriesKey(system, pool.uuid(), SeriesMetric.DATA_USED);
    return state
        .map(database ->
            TimeSeriesStore.openReadOnly(database).history(key, now.minus(HISTORY), now))
        .map(history -> Forecaster.forecast(history, List.of(), now))
        .filter(SeriesForecast.class::isInstance)
        .map(SeriesForecast.class::cast)
        .map(forecast ->
            Math.max(
                0,
                forecast.at(forecast.from().plus(Duration.ofDays(1))).high() - forecast.current()))
        .orElse(0.0);
  }
}
