package io.lumeo.agent.watch;

import io.lumeo.agent.RunHistory;
import io.lumeo.agent.Trouble;
import io.lumeo.agent.Troubles;
import io.lumeo.alerts.StoredAlerts;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.HostSettings;
import io.lumeo.forecasts.Measure;
import io.lumeo.forecasts.Sample;
import io.lumeo.forecasts.Samples;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.TuningResult;
import io.lumeo.forecasts.TuningResults;
import io.lumeo.state.Database;
import io.lumeo.storage.Inventory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/// Collects the inputs of reports, inside or outside the agent; the state file may be read-only.
///
/// @param hosts what is known of each host
/// @param outlooks the forecast of a host
record ReportSources(
    Database database,
    Function<AuditQuery, List<AuditRecord>> audit,
    RunHistory runs,
    Troubles troubles,
    Samples samples,
    Supplier<List<HostStatus>> hosts,
    Function<String, Optional<HostForecast>> outlooks,
    ReportFacts.BaselineSource baselines)
    implements ReportRuns.Facts {
  /// How far back a growth chart reaches.
  private static final Duration HISTORY = Duration.ofDays(90);

  private static final List<String> STUDIES = List.of("chunk-size", "snapshot-cost", "layout");

  @Override
  public ReportFacts of(Configuration configuration, Instant from, Instant now) {
    var known = hosts.get();
    var inventories = known.stream().map(HostStatus::inventory).filter(Objects::nonNull).toList();
    var measured = measured(database);
    var foreseen = new HashMap<String, HostForecast>();
    var histories = new HashMap<String, List<Sample>>();
    for (var inventory : inventories) {
      outlooks.apply(inventory.system()).ifPresent(any -> foreseen.put(any.host(), any));
      histories.putAll(histories(inventory, now));
    }
    var policies = new PolicyObservations(runs, configuration.policies());
    var standings = new HashMap<String, List<PolicyObservations.Standing>>();
    var found = new ArrayList<Trouble>();
    for (var host : configuration.hosts().stream().map(HostSettings::name).toList()) {
      var inventory = inventories.stream().filter(any -> any.system().equals(host)).findFirst();
      standings.put(host, policies.standings(host, inventory.orElse(null), now));
      found.addAll(troubles.of(host));
    }
    var settings = AlertMapping.settings(configuration, inventories);
    return new ReportFacts(
        configuration,
        known,
        foreseen,
        histories,
        standings,
        StoredAlerts.view(database).standing(settings, now),
        StoredAlerts.view(database).statuses(settings, now),
        found,
        audit.apply(ForecastRound.since(from)),
        measured,
        demands(known, measured, samples, now),
        baselines);
  }

  /// The load of volumes, by host.
  static Map<String, List<Demand>> demands(
      List<HostStatus> hosts, List<TuningResult> measured, Samples samples, Instant now) {
    var demands = new HashMap<String, List<Demand>>();
    for (var host : hosts) {
      var inventory = host.inventory();
      if (inventory != null) {
        var machine = host.look().host().commands().host();
        demands.put(
            host.host(), MeasuredLimits.of(measured, machine).demands(inventory, samples, now));
      }
    }
    return demands;
  }

  /// The newest results of `lumeo tune`, of all machines; nothing where nobody ever tuned.
  static List<TuningResult> measured(Database database) {
    if (!database.knows("tuning")) {
      return List.of();
    }
    var results = TuningResults.openToRead(database);
    return STUDIES.stream()
        .flatMap(study ->
            results.machines(study).stream()
                .flatMap(machine -> results.baseline(study, machine).stream()))
        .toList();
  }

  private Map<String, List<Sample>> histories(Inventory inventory, Instant now) {
    var keys =
        inventory.pools().stream()
            .map(pool -> new SeriesKey(inventory.system(), pool.uuid(), Measure.DATA_USED))
            .toList();
    var histories = new HashMap<String, List<Sample>>();
    samples
        .histories(keys, now.minus(HISTORY), now)
        .forEach((key, history) -> histories.put(key.uuid(), history));
    return histories;
  }
}
