package io.lumeo.agent.watch;

import io.lumeo.agent.PeriodicJob;
import io.lumeo.agent.PollResult;
import io.lumeo.agent.RunHistory;
import io.lumeo.agent.Trouble;
import io.lumeo.agent.Troubles;
import io.lumeo.alerts.Alerting;
import io.lumeo.alerts.MetricsPage;
import io.lumeo.alerts.Observation;
import io.lumeo.alerts.Observations;
import io.lumeo.audit.Reserve;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.HostSettings;
import io.lumeo.storage.Advisor;
import io.lumeo.storage.Inventory;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Evaluates the alert rules at the poll interval with the current configuration, sends
/// notifications and policy pings, and updates the Prometheus page. Alerts and messages that wait
/// are in the state file: a restart loses none.
///
/// Safe for use by several threads, of which one at a time performs.
final class AlertRound implements PeriodicJob {
  private final Inputs inputs;
  private final Alerting alerting;
  private final ChannelMapping channels;
  private final OperationCounts operations;
  private final PolicyPings pings;
  private final AuditLogCheck record;
  private final MetricsPage page;
  private final String version;
  private final Supplier<Configuration> configuration;
  private final ReentrantLock evaluating = new ReentrantLock();

  /// The inputs of a round besides the configuration.
  record Inputs(
      Monitors monitors,
      ForecastRound forecasts,
      DiagnosisRound checks,
      Baselines baselines,
      RunHistory runs,
      Troubles troubles,
      Reserve reserve) {}

  AlertRound(
      Inputs inputs,
      Alerting alerting,
      ChannelMapping channels,
      PolicyPings pings,
      OperationCounts operations,
      AuditLogCheck record,
      MetricsPage page,
      String version,
      Supplier<Configuration> configuration) {
    this.inputs = inputs;
    this.alerting = alerting;
    this.channels = channels;
    this.operations = operations;
    this.pings = pings;
    this.record = record;
    this.page = page;
    this.version = version;
    this.configuration = configuration;
  }

  @Override
  public String name() {
    return "alerts";
  }

  @Override
  public Instant perform(Instant now) {
    var current = evaluate(now, List.of());
    pings.signal(current, now);
    var next = now.plus(current.monitors().pollInterval());
    return alerting.deliver().filter(due -> due.isBefore(next)).orElse(next);
  }

  /// Evaluates out of turn after a person has changed a host. Messages go with the next round.
  void afterChange(String host, Instant now) {
    evaluate(now, List.of(Observations.changed(host)));
  }

  private Configuration evaluate(Instant now, List<Observation> news) {
    evaluating.lock();
    try {
      var current = configuration.get();
      inputs.monitors().retain(current);
      alerting.use(setup(current));
      var observations = observations(current, now);
      page.update(observations, now);
      alerting.look(Stream.concat(observations.stream(), news.stream()).toList(), this::advisor);
      return current;
    } finally {
      evaluating.unlock();
    }
  }

  /// It plans by what was seen of the host, so that no alert waits for one.
  private Optional<Advisor> advisor(String host) {
    if (!(inputs.monitors().watched(host).map(HostStatus::look).orElse(null)
        instanceof PollResult.Seen seen)) {
      return Optional.empty();
    }
    var options = new ArrayList<>(List.of("--host", host));
    options.addAll(AlertMapping.commandOptions(configuration.get()));
    return Optional.of(
        seen.host()
            .advisor(seen.inventory().withUsage(seen.usage()), options)
            .withSpaces(
                inputs.forecasts().outlook(host).map(HostForecast::spaces).orElse(Map.of())));
  }

  private Alerting.Setup setup(Configuration current) {
    var inventories =
        inputs.monitors().watched().stream()
            .map(HostStatus::inventory)
            .filter(Objects::nonNull)
            .toList();
    return new Alerting.Setup(
        AlertMapping.settings(current, inventories),
        channels.routes(current),
        channels.pings(current));
  }

  private List<Observation> observations(Configuration current, Instant now) {
    var seen = new ArrayList<Observation>();
    var policies = new PolicyObservations(inputs.runs(), current.policies());
    var inventories = new HashMap<String, Inventory>();
    for (var host : inputs.monitors().watched()) {
      var inventory = host.inventory();
      if (inventory != null) {
        inventories.put(host.host(), inventory);
      }
      if (host.isReachable()) {
        seen.addAll(inputs.checks().observations(host.host()));
      }
      seen.addAll(
          HostObservations.of(
              host,
              inputs.forecasts().outlook(host.host()),
              inputs.baselines(),
              inputs.troubles().of(host.host()),
              current.growth(),
              now));
    }
    for (var host : current.hosts()) {
      if (inputs.monitors().watched(host.name()).isEmpty()) {
        seen.add(Observations.unseen("host", host.name()));
      }
      seen.addAll(
          policies.of(
              host.name(), inventories.get(host.name()), inputs.troubles().of(host.name()), now));
    }
    seen.addAll(policies.selections(current.hosts()));
    seen.addAll(
        new GrowthTerms(current.growth())
            .selections(current.hosts().stream().map(HostSettings::name).toList(), inventories));
    var shortage = inputs.reserve().shortage();
    var isBroken = shortage.isPresent() || isRecordBroken(current);
    seen.add(
        Observation.of("lumeo_record_broken", Map.of(), isBroken ? 1 : 0)
            .because(shortage.orElse("")));
    seen.add(Observation.of("lumeo_build_info", Map.of("version", version), 1));
    seen.addAll(operations.observations(current.hosts().stream().map(HostSettings::name).toList()));
    seen.addAll(alerting.observations());
    return seen;
  }

  private boolean isRecordBroken(Configuration current) {
    return record.isBroken()
        || alerting.isStateBehind()
        || current.hosts().stream()
            .map(HostSettings::name)
            .flatMap(host -> inputs.troubles().of(host).stream())
            .anyMatch(trouble -> trouble.kind() == Trouble.Kind.RECORD_FAILED);
  }
}
