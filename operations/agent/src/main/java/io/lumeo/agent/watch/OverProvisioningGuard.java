package io.lumeo.agent.watch;

import io.lumeo.agent.change.AdmissionCheck;
import io.lumeo.agent.forecast.GrowthTerms;
import io.lumeo.configuration.Configuration;
import io.lumeo.forecasts.Forecast;
import io.lumeo.forecasts.Forecaster;
import io.lumeo.forecasts.Measure;
import io.lumeo.forecasts.OverProvisioning;
import io.lumeo.forecasts.Samples;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.state.Database;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.PoolTraits;
import io.lumeo.storage.Volume;
import io.lumeo.storage.plan.Change;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.ToIntFunction;

/// Checks new and growing thin volumes against the over-provisioning limits.
///
/// @param state what the agent has measured, if it has
public record OverProvisioningGuard(Configuration configuration, Optional<Database> state) {
  private static final Duration HISTORY = Duration.ofDays(60);

  /// Whether a change can add provisioned space, and so needs the check.
  public static boolean concern(Change change) {
    return change instanceof Change.CreateVolume
        || change instanceof Change.CreateClone
        || change instanceof Change.ExtendVolume;
  }

  /// Checks a change.
  public AdmissionCheck.Verdict judge(Inventory inventory, Change change, Instant now) {
    Optional<Promise> promise =
        switch (change) {
          case Change.CreateVolume made ->
              Optional.of(
                  new Promise(
                      inventory.dataPool(made.pool()).map(Pool::uuid).orElse(made.pool()),
                      made.sizeBytes(),
                      traits -> traits.replicasFor(made.options())));
          case Change.CreateClone clone ->
              inventory.volume(clone.source()).map(it -> Promise.of(it, it.sizeBytes()));
          case Change.ExtendVolume to ->
              inventory
                  .volume(to.volume())
                  .map(it -> Promise.of(it, to.sizeBytes() - it.sizeBytes()))
                  .filter(more -> more.bytes() > 0);
          default -> Optional.empty();
        };
    return promise
        .map(it -> judge(inventory, inventory.pool(it.pool()), it, now))
        .orElse(new AdmissionCheck.Open());
  }

  /// The provisioned space that a change adds to a pool.
  private record Promise(String pool, long bytes, ToIntFunction<PoolTraits> replicas) {
    static Promise of(Volume like, long bytes) {
      return new Promise(like.dataPool(), bytes, traits -> traits.replicasOf(like));
    }
  }

  private AdmissionCheck.Verdict judge(
      Inventory inventory, Optional<Pool> pool, Promise promise, Instant now) {
    if (pool.isEmpty() || !pool.get().isThin()) {
      return new AdmissionCheck.Open();
    }
    var limits = configuration.overProvisioning();
    var terms = new GrowthTerms(configuration.growth());
    var admission =
        OverProvisioning.of(inventory, pool.get(), terms.reachableBytes(inventory, pool.get()))
            .admit(
                promise.bytes() * promise.replicas().applyAsInt(pool.get().traits()),
                pool.get().data().freeBytes(),
                dayGrowthBytes(inventory.system(), pool.get(), now),
                limits.promisedPercent() / 100.0,
                limits.freePercent() / 100.0);
    if (admission.admitted()) {
      return new AdmissionCheck.Open();
    }
    return switch (limits.action()) {
      case WARN -> new AdmissionCheck.Warned(admission.reason());
      case REFUSE -> new AdmissionCheck.Closed(admission.reason());
    };
  }

  /// One day's growth at P90; 0 if unknown.
  private double dayGrowthBytes(String system, Pool pool, Instant now) {
    var key = new SeriesKey(system, pool.uuid(), Measure.DATA_USED);
    return state
        .map(database -> Samples.openToRead(database).history(key, now.minus(HISTORY), now))
        .map(history -> Forecaster.look(history, List.of(), now))
        .filter(Forecast.class::isInstance)
        .map(Forecast.class::cast)
        .map(forecast ->
            Math.max(
                0,
                forecast.at(forecast.from().plus(Duration.ofDays(1))).high() - forecast.current()))
        .orElse(0.0);
  }
}
