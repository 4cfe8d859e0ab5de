package io.lumeo.agent.watch;

import io.lumeo.agent.Trouble;
import io.lumeo.alerts.Notice;
import io.lumeo.alerts.StatusBoard;
import io.lumeo.audit.AuditRecord;
import io.lumeo.configuration.Configuration;
import io.lumeo.forecasts.Baseline;
import io.lumeo.forecasts.Sample;
import io.lumeo.forecasts.TuningResult;
import io.lumeo.storage.Inventory;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The inputs of a report. A value.
///
/// @param hosts the status of each polled host
/// @param outlooks the forecasts, by host
/// @param histories what pools used, by uuid
/// @param standings how policies are doing, by host
/// @param standing the alerts that fire and are not silenced
/// @param troubles what the agent could not do
/// @param records what was done in the time of the report
/// @param measured the newest results of `lumeo tune`, of all machines
/// @param demands what volumes are asked for beside what they can do, by host
record ReportFacts(
    Configuration configuration,
    List<HostStatus> hosts,
    Map<String, HostForecast> outlooks,
    Map<String, List<Sample>> histories,
    Map<String, List<PolicyObservations.Standing>> standings,
    List<Notice> standing,
    StatusBoard statuses,
    List<Trouble> troubles,
    List<AuditRecord> records,
    List<TuningResult> measured,
    Map<String, List<Demand>> demands,
    BaselineSource baselines) {

  /// Looks up a volume's baseline.
  @FunctionalInterface
  interface BaselineSource {
    Baseline.@Nullable Usual usual(String host, String uuid, Instant at);
  }

  Optional<HostStatus> host(String name) {
    return hosts.stream().filter(host -> host.host().equals(name)).findFirst();
  }

  /// The display name of a uuid; the uuid itself if the object is gone.
  String name(String uuid) {
    for (var host : hosts) {
      var inventory = host.inventory();
      if (inventory != null) {
        var name = name(inventory, uuid);
        if (name.isPresent()) {
          return name.get();
        }
      }
    }
    return uuid;
  }

  private static Optional<String> name(Inventory inventory, String uuid) {
    var pool = inventory.pools().stream().filter(any -> any.uuid().equals(uuid)).findFirst();
    return pool.isPresent()
        ? pool.map(any -> Names.of(inventory, any))
        : inventory.volumes().stream()
            .filter(any -> any.uuid().equals(uuid))
            .findFirst()
            .map(any -> Names.of(inventory, any));
  }
}
