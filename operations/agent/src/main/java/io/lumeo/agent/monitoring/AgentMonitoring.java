package io.lumeo.agent.monitoring;

import io.lumeo.agent.AgentState;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.MonitoringListener;
import io.lumeo.agent.PeriodicJob;
import io.lumeo.agent.PollResult;
import io.lumeo.agent.forecast.AutoExtendForecasts;
import io.lumeo.agent.forecast.ForecastJob;
import io.lumeo.agent.forecast.HostForecast;
import io.lumeo.agent.forecast.PolicyChangeDetector;
import io.lumeo.agent.forecast.SizeIncreaseDetector;
import io.lumeo.alerts.Alert;
import io.lumeo.alerts.AlertDetails;
import io.lumeo.alerts.AlertEngine;
import io.lumeo.alerts.AlertSummary;
import io.lumeo.alerts.HealthOverview;
import io.lumeo.alerts.channel.NotificationChannelContext;
import io.lumeo.alerts.channel.NotificationDeliveryAttempt;
import io.lumeo.alerts.metrics.PrometheusMetricsPage;
import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditLog;
import io.lumeo.audit.AuditResult;
import io.lumeo.changes.InstrumentedCommandRunner.Prefetch;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.ReportSettings;
import io.lumeo.forecasts.TimeSeriesStore;
import io.lumeo.policies.AutoExtendTargetKind;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.RemedyAction;
import io.lumeo.reports.ReportData;
import io.lumeo.storage.iostat.IoStatReport;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// The agent's monitoring: collects metrics at each poll, and runs forecasts, alerts, reports and
/// the Prometheus endpoint. Configuration changes apply from the next round.
///
/// Thread-safe.
public final class AgentMonitoring implements MonitoringListener {
  private static final System.Logger LOG = System.getLogger(AgentMonitoring.class.getName());

  private final TimeSeriesStore samples;
  private final HostMonitorRegistry monitors;
  private final SnapshotSpaceJob snapshots;
  private final ForecastJob forecasts;
  private final AutoExtendForecasts growthForecasts;
  private final AlertEngine alerting;
  private final HealthCheckJob checks;
  private final AlertEvaluationJob alerts;
  private final ReportScheduler reports;
  private final MetricsEndpointJob metrics;
  private final PrometheusMetricsPage page;
  private final InstantSource clock;
  private final Supplier<Configuration> configuration;
  private final List<PeriodicJob> jobs;

  /// Why the last poll failed, by host.
  private final Map<String, String> pollErrors = new ConcurrentHashMap<>();

  /// The dependencies that tests replace.
  ///
  /// @param disks reads the kernel's counters
  /// @param programs runs the programs of command channels
  /// @param zone whose hours people work by
  /// @param version of this program
  record Environment(
      DiskCounterSource disks, CommandRunner programs, ZoneId zone, String version) {}

  AgentMonitoring(AgentState state, Environment environment) throws IOException {
    var database = state.database();
    configuration = state.configuration();
    var channels =
        new NotificationChannelContext(
            state.secrets()::read,
            new NotificationChannelProgramRunner(environment.programs()),
            state.time());
    Consumer<NotificationDeliveryAttempt> log =
        delivery -> recordIfGivenUp(state.audit(), delivery);
    page = new PrometheusMetricsPage();
    clock = state.time();
    samples = TimeSeriesStore.open(database);
    monitors = new HostMonitorRegistry(samples, environment.disks());
    snapshots = new SnapshotSpaceJob(monitors, () -> state.configuration().get().state());
    var rules = new PolicyChangeDetector(database);
    forecasts = new ForecastJob(monitors, samples, state.audit()::find, rules, configuration);
    growthForecasts = new AutoExtendForecasts(monitors::status, forecasts::forecast, state.time());
    var baselines = new IopsBaselineJob(monitors, samples, environment.zone());
    alerting =
        new AlertEngine(
            database, AlertEvaluationJob.setup(configuration.get(), List.of()), channels, log);
    checks = new HealthCheckJob(monitors, configuration);
    var inputs =
        new AlertEvaluationJob.Inputs(
            monitors, forecasts, checks, baselines, environment.version());
    alerts = new AlertEvaluationJob(state, inputs, alerting, page);
    var sources =
        new ReportBuilder.Sources(
            database,
            state.audit()::find,
            state.runs(),
            state.problems(),
            samples,
            monitors::status,
            forecasts::forecast,
            baselines::usual);
    reports =
        new ReportScheduler(sources, ReportStore.open(database), channels, log, configuration);
    metrics = new MetricsEndpointJob(page, state.time(), configuration);
    jobs =
        List.of(
            new IntervalJob("samples", Duration.ofMinutes(15), samples::rollUp),
            snapshots,
            forecasts,
            baselines,
            new IntervalJob("audit log check", Duration.ofDays(1), _ -> alerts.verifyAuditLog()),
            checks,
            alerts,
            reports,
            metrics);
  }

  /// Creates the monitoring of an agent.
  ///
  /// @param version of this program
  /// @throws IOException if what it remembers cannot be read
  public static AgentMonitoring open(AgentState state, String version) throws IOException {
    return new AgentMonitoring(
        state,
        new Environment(
            new DiskStatsReader(), LocalCommandRunner.direct(), ZoneId.systemDefault(), version));
  }

  /// Records abandoned deliveries in the audit log, since nothing else reports them.
  private static void recordIfGivenUp(AuditLog audit, NotificationDeliveryAttempt delivery) {
    if (delivery.result() != NotificationDeliveryAttempt.Result.GIVEN_UP) {
      return;
    }
    var reason =
        "message %s was not delivered to %s; giving up after attempt %d: %s"
            .formatted(
                delivery.message(), delivery.channel(), delivery.attempt(), delivery.reason());
    try {
      audit.append(AuditEntry.of("agent", "local", "message.deliver", AuditResult.FAILED, reason));
    } catch (IOException e) {
      // Other messages must still be sent, including the alert about the audit log.
      LOG.log(System.Logger.Level.WARNING, "cannot record a failed delivery in the audit log", e);
    }
  }

  @Override
  public void onPoll(PollResult result) {
    pollErrors.compute(
        result.host().name(),
        (_, _) -> result instanceof PollResult.Failure failure ? failure.reason() : null);
    var before = monitors.status(result.host().name()).map(HostStatus::inventory);
    monitors.onPoll(result);
    if (before.isPresent() && result instanceof PollResult.Success seen) {
      alerting.sendEvents(SizeIncreaseDetector.between(before.get(), seen.inventory()));
      // Otherwise a problem that has ended would be displayed for up to two more rounds.
      if (checks.checkIfHealthChanged(seen.host(), clock.instant())) {
        alerts.refresh(clock.instant());
      }
    }
  }

  /// Checks a host again after the remedy of an alert that only a check can end.
  public void checkAgain(Alert fixed) {
    if (fixed.labels().containsKey("code")) {
      monitors
          .status(fixed.system())
          .ifPresent(host -> checks.check(host.lastPoll().host(), clock.instant()));
      recheck(fixed.system());
    }
  }

  /// Evaluates the alerts now, so that resolved ones end at once. Call it after a poll has seen the
  /// change.
  public void recheck(String host) {
    var firing =
        alerting.alerts().stream()
            .filter(alert -> alert.system().equals(host) && alert.phase() == Alert.Phase.FIRING)
            .toList();
    if (firing.isEmpty()) {
      return;
    }
    // Forecasts are expensive: renew only those that an alert depends on.
    if (firing.stream().anyMatch(alert -> alert.labels().containsKey("quantile"))) {
      monitors
          .status(host)
          .map(HostStatus::inventory)
          .ifPresent(seen -> forecasts.renew(seen, clock.instant()));
    }
    alerts.afterChange(host, clock.instant());
  }

  @Override
  public Prefetch prefetch(ManagedHost host, boolean isFullInventory) {
    return monitors.prefetch(host, isFullInventory);
  }

  @Override
  public List<PeriodicJob> jobs() {
    return jobs;
  }

  @Override
  public void alertOn(Supplier<List<Problem>> faults) {
    alerts.alertOn(faults);
  }

  @Override
  public List<Problem> faults() {
    var faults = new ArrayList<>(alerting.channelFaults());
    faults.addAll(checks.faults());
    for (var host : configuration.get().hosts()) {
      var reason = pollErrors.get(host.name());
      if (reason != null) {
        faults.add(
            Problem.of(ProblemCode.HOST_DOWN, "system " + host.name(), reason)
                .withArguments(Map.of("host", host.name())));
      }
    }
    if (alerts.isAuditLogAltered()) {
      faults.add(
          Problem.of(
              ProblemCode.AUDIT_LOG_BROKEN,
              StatelessAlertSender.AUDIT_LOG,
              "records are missing or altered; run '%s'"
                  .formatted(
                      RemedyAction.VERIFY_AUDIT_LOG.of().withOptions(commandOptions()).command())));
    }
    return faults;
  }

  @Override
  public OptionalLong fillBytesPerHour(String system, String uuid, AutoExtendTargetKind target) {
    return growthForecasts.fillBytesPerHour(system, uuid, target);
  }

  @Override
  public Optional<Duration> timeToFull(String system, String uuid, AutoExtendTargetKind target) {
    return growthForecasts.timeToFull(system, uuid, target);
  }

  /// The latest poll result of each host, by name.
  public List<PollResult> lastPolls() {
    return monitors.status().stream().map(HostStatus::lastPoll).toList();
  }

  /// The I/O of a host between its last two polls; empty unless both succeeded.
  public Optional<IoStatReport> ioStats(String host) {
    return monitors.ioStats(host);
  }

  /// The firing, pending and recent alerts with their details, firing ones first.
  public List<AlertDetails> alerts() {
    return alerting.details();
  }

  /// Returns the revision of [#alerts], to detect a change without rendering them.
  public AlertEngine.Revision alertRevision() {
    return alerting.revision();
  }

  /// The alerts of a revision, without their texts.
  public List<AlertSummary> alerts(AlertEngine.Revision revision) {
    return alerting.summaries(revision);
  }

  /// Renders one alert of a revision.
  public AlertDetails details(AlertEngine.Revision revision, Alert alert) {
    return alerting.details(revision, alert);
  }

  /// The options by which a pasted command finds this agent's configuration.
  public List<String> commandOptions() {
    return configuration.get().commandOptions();
  }

  /// The status of everything, as of the last evaluation.
  public HealthOverview statuses() {
    return alerting.statuses();
  }

  /// The reports that are kept, the latest first.
  public List<GeneratedReport> reports() {
    return reports.list();
  }

  /// Generates and stores a report now.
  ///
  /// @param name of a report of the configuration; empty for a full report
  /// @throws IllegalArgumentException if the configuration has no such report
  public GeneratedReport generateReport(Optional<String> name, Duration period, Instant now)
      throws IOException {
    return reports.generateNow(name, period, now);
  }

  /// Writes the metrics in Prometheus text format.
  ///
  /// @param excluded the metrics that another source writes on the same page
  /// @throws IOException if writing to `out` fails
  public void metrics(OutputStream out, Set<String> excluded) throws IOException {
    page.write(out, clock.instant(), excluded);
  }

  /// Generates a report as of now.
  ///
  /// @param from the start of the reporting period
  ReportData report(ReportSettings settings, Instant from, Instant now) {
    return reports.generate(configuration.get(), settings, from, now);
  }

  /// The forecast of each polled host, by name.
  public Map<String, HostForecast> outlooks() {
    return monitors.status().stream()
        .flatMap(host -> forecasts.forecast(host.host()).stream())
        .collect(Collectors.toUnmodifiableMap(HostForecast::host, outlook -> outlook));
  }

  /// Flushes pending samples. The state file stays open.
  @Override
  public void close() {
    metrics.close();
    snapshots.close();
    samples.flush();
  }
}
