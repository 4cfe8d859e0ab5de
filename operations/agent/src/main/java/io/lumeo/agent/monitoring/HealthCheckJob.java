package io.lumeo.agent.monitoring;

import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.PeriodicJob;
import io.lumeo.agent.PollResult;
import io.lumeo.agent.runs.AutoExtendCandidate;
import io.lumeo.agent.validation.IneffectiveSetting;
import io.lumeo.alerts.DisplayedHealthStatus;
import io.lumeo.alerts.HealthOverview;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.alerts.metrics.StorageMetrics;
import io.lumeo.block.StorageException;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.common.supervisor.IsolatedTaskRunner;
import io.lumeo.configuration.Configuration;
import io.lumeo.problem.Problem;
import io.lumeo.problem.Severity;
import io.lumeo.reports.doctor.HealthChecker;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.HealthStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Runs health checks on each host for alerting: every 15 minutes, and when the host's health
/// changes. Systems that are cheap to query are checked at the poll interval. Thread-safe.
final class HealthCheckJob implements PeriodicJob {
  private static final System.Logger LOG = System.getLogger(HealthCheckJob.class.getName());
  private static final Duration INTERVAL = Duration.ofMinutes(15);

  /// Shorter than the hold time of checked rules: what is new is seen twice before it is announced.
  private static final Duration RECHECK_INTERVAL = Duration.ofMinutes(1);

  private final HostMonitorRegistry monitors;
  private final IsolatedTaskRunner<String> checks =
      new IsolatedTaskRunner<>("health check", RECHECK_INTERVAL);
  private final Supplier<Configuration> configuration;
  private final Map<String, Instant> due = new ConcurrentHashMap<>();
  private final Map<String, List<MetricSample>> found = new ConcurrentHashMap<>();

  /// The unhealthy pool and volume states of each host in the last round.
  private final Map<String, List<HealthStatus>> unhealthy = new ConcurrentHashMap<>();

  HealthCheckJob(HostMonitorRegistry monitors, Supplier<Configuration> configuration) {
    this.monitors = monitors;
    this.configuration = configuration;
  }

  @Override
  public String name() {
    return "checks";
  }

  /// An expensive first check waits a minute: an agent that starts has more urgent work.
  @Override
  public Instant perform(Instant now) {
    var hosts = monitors.status();
    due.keySet().retainAll(hosts.stream().map(HostStatus::host).toList());
    found.keySet().retainAll(due.keySet());
    unhealthy.keySet().retainAll(due.keySet());
    for (var host : hosts) {
      var at = due.computeIfAbsent(host.host(), _ -> now.plus(RECHECK_INTERVAL));
      boolean wasClockSetBack = at.isAfter(now.plus(INTERVAL));
      if (host.isReachable()
          && (hasHealthChanged(host)
              || !at.isAfter(now)
              || wasClockSetBack
              || host.lastPoll().host().system().isInventoryCheap())) {
        checks.run(List.of(host.host()), _ -> check(host.lastPoll().host(), now));
      }
    }
    return now.plus(
        Collections.min(List.of(RECHECK_INTERVAL, configuration.get().monitors().pollInterval())));
  }

  /// Checks a system that is cheap to ask at once, if its last poll shows another health.
  ///
  /// @return whether it was checked
  boolean checkIfHealthChanged(ManagedHost host, Instant now) {
    boolean changed =
        host.system().isInventoryCheap()
            && monitors.status(host.name()).filter(this::hasHealthChanged).isPresent();
    if (changed) {
      check(host, now);
    }
    return changed;
  }

  private boolean hasHealthChanged(HostStatus host) {
    if (!(host.lastPoll() instanceof PollResult.Success seen)) {
      return false;
    }
    var inventory = seen.inventory().withUsage(seen.usage());
    var now =
        Stream.concat(
                inventory.pools().stream().map(Pool::health),
                inventory.volumes().stream().map(HealthOverview::healthOf))
            .filter(health -> DisplayedHealthStatus.of(health) != DisplayedHealthStatus.OK)
            .toList();
    return !now.equals(Objects.requireNonNullElse(unhealthy.put(host.host(), now), List.of()));
  }

  /// The checks that hang.
  List<Problem> faults() {
    return checks.running(INTERVAL).stream()
        .map(host ->
            ComponentSupervisor.fault(
                "health check of " + host, "it does not end; check the system's disks and mounts"))
        .toList();
  }

  /// The results of a host's last health check.
  List<MetricSample> observations(String host) {
    var last = found.get(host);
    return last == null ? StorageMetrics.unchecked(host) : last;
  }

  /// Checks a host now.
  void check(ManagedHost host, Instant now) {
    due.put(host.name(), now.plus(INTERVAL));
    try {
      var seen = diagnose(host);
      var before = found.put(host.name(), seen);
      if (!problems(before == null ? List.of() : before).containsAll(problems(seen))) {
        due.put(host.name(), now.plus(RECHECK_INTERVAL));
      }
    } catch (StorageException failure) {
      // Earlier results stay; the polls report that the host is unreachable.
      LOG.log(
          System.Logger.Level.WARNING,
          "the health of host {0} could not be checked: {1}",
          host.name(),
          failure.getMessage());
    }
  }

  private List<MetricSample> diagnose(ManagedHost host) throws StorageException {
    var current = configuration.get();
    var diagnosis =
        host.system().monitoring().diagnose(inventory -> host.advisor(inventory, current));
    var inventory = diagnosis.inventory();
    var extended = extended(inventory);
    var ineffective =
        IneffectiveSetting.in(current, List.of(inventory)).stream()
            .filter(IneffectiveSetting::isPermanent)
            .toList();
    var checks =
        HealthChecker.withCommonChecks(
            IneffectiveSetting.addTo(diagnosis, ineffective), host.advisor(inventory, current));
    var uncured =
        checks.problems().stream()
            .filter(problem ->
                !extended.contains(problem.subjectId())
                    || !HealthChecker.isResolvedByAutoExtend(
                        problem.code(), problem.severity() == Severity.INFO))
            .toList();
    return StorageMetrics.ofChecks(new HealthCheckResult(inventory, uncured, checks.exemptions()));
  }

  /// The uuids of what this agent extends.
  private Set<String> extended(Inventory inventory) {
    return AutoExtendCandidate.of(inventory, configuration.get(), ForecastSource.none()).stream()
        .filter(AutoExtendCandidate::isExtendedByLumeo)
        .map(AutoExtendCandidate::uuid)
        .collect(Collectors.toSet());
  }

  private static Set<Map<String, String>> problems(List<MetricSample> seen) {
    return seen.stream().map(MetricSample::labels).collect(Collectors.toSet());
  }
}
