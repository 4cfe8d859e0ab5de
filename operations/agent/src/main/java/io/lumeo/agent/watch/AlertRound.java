package io.lumeo.agent.watch;

import io.lumeo.agent.AgentState;
import io.lumeo.agent.PeriodicJob;
import io.lumeo.agent.PollResult;
import io.lumeo.agent.change.PendingChange;
import io.lumeo.agent.forecast.ForecastRound;
import io.lumeo.agent.forecast.GrowthTerms;
import io.lumeo.agent.forecast.HostForecast;
import io.lumeo.alerts.Alerting;
import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.alerts.metrics.Metric;
import io.lumeo.alerts.metrics.MetricsPage;
import io.lumeo.alerts.metrics.Observation;
import io.lumeo.alerts.metrics.Observations;
import io.lumeo.audit.Verification;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.problem.ProblemCode;
import io.lumeo.state.StateException;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.health.RemedyAdvisor;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;

/// Evaluates the alert rules at the poll interval with the current configuration, sends
/// notifications and policy pings, and updates the Prometheus page. Alerts and messages that wait
/// are in the state file: a restart loses none.
///
/// Safe for use by several threads, of which one at a time performs.
final class AlertRound implements PeriodicJob {
  private final AgentState state;
  private final Inputs inputs;
  private final Alerting alerting;
  private final MetricsPage page;
  private final OperationCounts operations;
  private final PolicyPings pings;
  private final ReentrantLock evaluating = new ReentrantLock();
  private volatile boolean isAuditLogAltered;

  /// The inputs of an evaluation besides the agent's state.
  ///
  /// @param version the program version
  record Inputs(
      Monitors monitors,
      ForecastRound forecasts,
      DiagnosisRound checks,
      Baselines baselines,
      String version) {}

  AlertRound(AgentState state, Inputs inputs, Alerting alerting, MetricsPage page)
      throws StateException {
    this.state = state;
    this.inputs = inputs;
    this.alerting = alerting;
    this.page = page;
    this.operations = new OperationCounts(state.audit()::find, state.time().instant());
    this.pings = PolicyPings.open(state.database(), state.runs(), alerting::ping);
  }

  /// The rules, channels and ping addresses of a configuration.
  static Alerting.Setup setup(Configuration configuration, List<Inventory> inventories) {
    var pings = new HashMap<String, SecretSource>();
    for (var policy : configuration.policies()) {
      policy.ping().ifPresent(address -> pings.put(policy.id(), address));
    }
    return new Alerting.Setup(
        AlertMapping.settings(configuration, inventories), configuration.channels(), pings);
  }

  /// Verifies the audit log's hash chain, and settles the changes that it shows were cut short.
  void verifyAuditLog() throws IOException {
    var found = state.audit().verify();
    if (found instanceof Verification.Intact intact) {
      PendingChange.settle(state.audit(), intact.withoutOutcome());
    }
    isAuditLogAltered = found instanceof Verification.Broken;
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

  /// Evaluates out of turn, with the usual hold times. Messages go with the next round.
  void refresh(Instant now) {
    evaluate(now, List.of());
  }

  /// Evaluates out of turn after a person has changed a host. Messages go with the next round.
  void afterChange(String host, Instant now) {
    evaluate(now, List.of(Observations.changed(host)));
  }

  private Configuration evaluate(Instant now, List<Observation> news) {
    evaluating.lock();
    try {
      var current = state.configuration().get();
      inputs.monitors().retain(current);
      alerting.use(setup(current, HostStatus.inventories(inputs.monitors().watched())));
      var observations = observations(current, now);
      page.update(observations, now);
      alerting.look(Stream.concat(observations.stream(), news.stream()).toList(), this::advisor);
      return current;
    } finally {
      evaluating.unlock();
    }
  }

  /// It plans by what was seen of the host, so that no alert waits for one.
  private Optional<RemedyAdvisor> advisor(String host) {
    if (!(inputs.monitors().watched(host).map(HostStatus::look).orElse(null)
        instanceof PollResult.Seen seen)) {
      return Optional.empty();
    }
    return Optional.of(
        seen.host()
            .advisor(seen.inventory().withUsage(seen.usage()), state.configuration().get())
            .withSnapshotSpace(
                inputs.forecasts().outlook(host).map(HostForecast::spaces).orElse(Map.of())));
  }

  private List<Observation> observations(Configuration current, Instant now) {
    var seen = new ArrayList<Observation>();
    var policies = new PolicyObservations(state.runs(), current.policies());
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
              state.problems().of(host.host()),
              current.growth(),
              now));
    }
    for (var host : current.hosts()) {
      if (inputs.monitors().watched(host.name()).isEmpty()) {
        seen.add(Observations.unseen("host", host.name()));
      }
      seen.addAll(
          policies.of(
              host.name(), inventories.get(host.name()), state.problems().of(host.name()), now));
    }
    seen.addAll(policies.selections(current.hosts()));
    var hosts = current.hosts().stream().map(HostSettings::name).toList();
    seen.addAll(new GrowthTerms(current.growth()).selections(hosts, inventories));
    var shortage = state.audit().reserve().shortage();
    var isBroken = shortage.isPresent() || isRecordBroken(hosts);
    seen.add(Metric.RECORD_BROKEN.of(Map.of(), isBroken).because(shortage.orElse("")));
    seen.add(Metric.BUILD_INFO.of(Map.of("version", inputs.version()), 1));
    seen.addAll(operations.observations(hosts));
    seen.addAll(alerting.observations());
    return seen;
  }

  private boolean isRecordBroken(List<String> hosts) {
    return isAuditLogAltered
        || alerting.isStateBehind()
        || hosts.stream()
            .flatMap(host -> state.problems().of(host).stream())
            .anyMatch(problem -> problem.code() == ProblemCode.AUDIT_LOG_BROKEN);
  }
}
