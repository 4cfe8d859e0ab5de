package io.lumeo.service;

import io.lumeo.agent.PollResult;
import io.lumeo.agent.forecast.HostForecast;
import io.lumeo.agent.forecast.UsageForecast;
import io.lumeo.agent.monitoring.OnDemandMonitoring;
import io.lumeo.configuration.Configuration;
import io.lumeo.state.StateDatabase;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// The forecast of one storage system, with or without measurements.
///
/// @param history empty if no agent has measured anything
/// @param displayName the name of a pool or volume in results, by its UUID
public record StorageSystemForecast(
    VolumeNameResolver names,
    UnaryOperator<String> displayName,
    HostForecast outlook,
    RemedyAdvisor advisor,
    Optional<OnDemandMonitoring> history) {

  /// Creates a forecast from one poll.
  ///
  /// @param samples the state database, if it has samples
  /// @param options the options that select the system in suggested commands
  public static StorageSystemForecast of(
      VolumeNameResolver names,
      PollResult.Success poll,
      Optional<Configuration> configuration,
      Optional<StateDatabase> samples,
      List<String> options,
      Instant now) {
    var inventory = poll.inventory();
    var history =
        samples.map(database ->
            new OnDemandMonitoring(configuration.orElseThrow(), database, List.of(poll)));
    var growth = configuration.map(Configuration::growth).orElse(List.of());
    var outlook =
        history
            .flatMap(measured -> measured.forecast(poll.host().name(), now))
            .orElseGet(() -> HostForecast.of(inventory, Map.of(), Map.of(), Map.of(), growth, now));
    var advisor = poll.host().advisor(inventory, options).withSnapshotSpace(outlook.spaces());
    return new StorageSystemForecast(
        names, uuid -> address(names, uuid), outlook, advisor, history);
  }

  public Inventory inventory() {
    return names.inventory();
  }

  public String name(String uuid) {
    return displayName.apply(uuid);
  }

  private static String address(VolumeNameResolver names, String uuid) {
    var inventory = names.inventory();
    return inventory
        .pool(uuid)
        .map(pool -> names.address(pool).toString())
        .or(() -> inventory.volume(uuid).map(volume -> names.address(volume).toString()))
        .orElse(uuid);
  }

  public List<UsageForecast> usageForecasts() {
    return history
        .map(measured -> measured.usageForecasts(outlook))
        .orElseGet(() -> UsageForecast.of(inventory(), outlook, List.of()));
  }
}
