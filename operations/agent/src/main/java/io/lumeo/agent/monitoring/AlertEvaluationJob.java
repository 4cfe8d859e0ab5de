package io.lumeo.agent.monitoring;

import io.lumeo.agent.AgentState;
import io.lumeo.agent.PeriodicJob;
import io.lumeo.agent.PollResult;
import io.lumeo.agent.forecast.AutoExtendRuleSet;
import io.lumeo.agent.forecast.ForecastJob;
import io.lumeo.agent.forecast.HostForecast;
import io.lumeo.alerts.AlertEngine;
import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.alerts.metrics.Metric;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.alerts.metrics.PrometheusMetricsPage;
import io.lumeo.alerts.metrics.StorageMetrics;
import io.lumeo.audit.AuditChainStatus;
import io.lumeo.changes.PendingAuditedChange;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.state.StateDatabaseException;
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
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Evaluates the alert rules at the poll interval with the current configuration, sends
/// notifications and policy pings, and updates the Prometheus page. Alerts and messages that wait
/// are in the state file: a restart loses none.
///
/// Thread-safe, but only one thread may run the job at a time.
final class AlertEvaluationJob implements PeriodicJob {
  private final AgentState state;
  private final Inputs inputs;
  private final AlertEngine alerting;
  private final PrometheusMetricsPage page;
  private final OperationMetrics operations;
  private final DeadMansSwitchSender pings;
  private final ReentrantLock evaluating = new ReentrantLock();

  private volatile Supplier<List<Problem>> faults = List::of;

  /// The inputs of an evaluation besides the agent's state.
  ///
  /// @param version the program version
  record Inputs(
      HostMonitorRegistry monitors,
      ForecastJob forecasts,
      HealthCheckJob checks,
      IopsBaselineJob baselines,
      String version) {}

  AlertEvaluationJob(
      AgentState state, Inputs inputs, AlertEngine alerting, PrometheusMetricsPage page)
      throws StateDatabaseException {
    this.state = state;
    this.inputs = inputs;
    this.alerting = alerting;
    this.page = page;
    this.operations = new OperationMetrics(state.audit()::find, state.time().instant());
    this.pings = DeadMansSwitchSender.open(state.database(), state.runs(), alerting::ping);
  }

  /// The rules, channels and ping addresses of a configuration.
  static AlertEngine.Config setup(Configuration configuration, List<Inventory> inventories) {
    var pings = new HashMap<String, SecretSource>();
    for (var policy : configuration.policies()) {
      policy.ping().ifPresent(address -> pings.put(policy.id(), address));
    }
    return new AlertEngine.Config(
        AlertSettingsResolver.settings(configuration, inventories),
        configuration.channels(),
        pings);
  }

  /// Verifies the audit log's hash chain, and settles the changes that it shows were cut short.
  void verifyAuditLog() throws IOException {
    var found = state.audit().verify();
    if (found instanceof AuditChainStatus.Intact intact) {
      PendingAuditedChange.closeAbandoned(state.audit(), intact.withoutOutcome());
    }
  }

  void alertOn(Supplier<List<Problem>> componentFaults) {
    faults = componentFaults;
  }

  boolean isAuditLogAltered() {
    return state.audit().isKnownBroken();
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
    evaluate(now, List.of(StorageMetrics.changed(host)));
  }

  private Configuration evaluate(Instant now, List<MetricSample> news) {
    evaluating.lock();
    try {
      var current = state.configuration().get();
      inputs.monitors().retain(current);
      alerting.reconfigure(setup(current, HostStatus.inventories(inputs.monitors().status())));
      var observations = observations(current, now);
      var hosts = inputs.monitors().status();
      page.update(observations, () -> volumeProperties(hosts), now);
      alerting.evaluate(
          Stream.concat(observations.stream(), news.stream()).toList(), this::advisor);
      return current;
    } finally {
      evaluating.unlock();
    }
  }

  private static List<MetricSample> volumeProperties(List<HostStatus> hosts) {
    var samples = new ArrayList<MetricSample>();
    for (var host : hosts) {
      if (host.lastPoll() instanceof PollResult.Success seen) {
        samples.addAll(StorageMetrics.ofVolumeProperties(seen.inventory(), seen.usage()));
      }
    }
    return samples;
  }

  /// The advisor uses the cached host state, so that alerts never wait for a host.
  private Optional<RemedyAdvisor> advisor(String host) {
    if (!(inputs.monitors().status(host).map(HostStatus::lastPoll).orElse(null)
        instanceof PollResult.Success seen)) {
      return Optional.empty();
    }
    return Optional.of(
        seen.host()
            .advisor(seen.inventory().withUsage(seen.usage()), state.configuration().get())
            .withSnapshotSpace(
                inputs.forecasts().forecast(host).map(HostForecast::spaces).orElse(Map.of())));
  }

  private List<MetricSample> observations(Configuration current, Instant now) {
    var seen = new ArrayList<MetricSample>();
    var policies = new PolicyMetrics(state.runs(), current);
    var inventories = new HashMap<String, Inventory>();
    for (var host : inputs.monitors().status()) {
      var inventory = host.inventory();
      if (inventory != null) {
        inventories.put(host.host(), inventory);
      }
      if (host.isReachable()) {
        seen.addAll(inputs.checks().observations(host.host()));
      }
      seen.addAll(
          HostMetrics.of(
              host,
              inputs.forecasts().forecast(host.host()),
              inputs.baselines(),
              state.problems().of(host.host()),
              current.growth(),
              now));
    }
    for (var host : current.hosts()) {
      if (inputs.monitors().status(host.name()).isEmpty()) {
        seen.add(StorageMetrics.unseen("host", host.name()));
      }
      seen.addAll(
          policies.of(
              host.name(), inventories.get(host.name()), state.problems().of(host.name()), now));
    }
    seen.addAll(policies.selections(current.hosts()));
    SenderMetrics.of(current, inventories.values()).forEach(replica -> seen.add(replica.sample()));
    var hosts = current.hosts().stream().map(HostSettings::name).toList();
    seen.addAll(new AutoExtendRuleSet(current.growth()).selections(hosts, inventories));
    var shortage = state.audit().reserve().shortage();
    var isBroken = shortage.isPresent() || isAuditLogBroken(hosts);
    seen.add(Metric.AUDIT_LOG_BROKEN.of(Map.of(), isBroken).because(shortage.orElse("")));
    seen.add(Metric.BUILD_INFO.of(Map.of("version", inputs.version()), 1));
    seen.addAll(operations.observations(hosts));
    seen.addAll(alerting.observations());
    seen.addAll(StatelessAlertSender.samples(faults.get(), false));
    return seen;
  }

  private boolean isAuditLogBroken(List<String> hosts) {
    return isAuditLogAltered()
        || alerting.isStateBehind()
        || hosts.stream()
            .flatMap(host -> state.problems().of(host).stream())
            .anyMatch(problem -> problem.code() == ProblemCode.AUDIT_LOG_BROKEN);
  }
}
