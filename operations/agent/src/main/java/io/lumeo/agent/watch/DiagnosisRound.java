package io.lumeo.agent.watch;

import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.PeriodicJob;
import io.lumeo.agent.PollResult;
import io.lumeo.agent.runs.GrowthItem;
import io.lumeo.alerts.Status;
import io.lumeo.alerts.metrics.Observation;
import io.lumeo.alerts.metrics.Observations;
import io.lumeo.configuration.Configuration;
import io.lumeo.policies.GrowthRule;
import io.lumeo.problem.Severity;
import io.lumeo.reports.doctor.Doctor;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.Volume;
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

/// Runs the doctor's checks on each host for the alerts: every quarter of an hour, and when its
/// health changes. A system that is cheap to ask is checked at the poll interval. Safe for use by
/// several threads.
final class DiagnosisRound implements PeriodicJob {
  private static final System.Logger LOG = System.getLogger(DiagnosisRound.class.getName());
  private static final Duration EVERY = Duration.ofMinutes(15);

  /// Shorter than the hold time of checked rules: what is new is seen twice before it is announced.
  private static final Duration AGAIN = Duration.ofMinutes(1);

  private final Monitors monitors;
  private final Supplier<Configuration> configuration;
  private final Map<String, Instant> due = new ConcurrentHashMap<>();
  private final Map<String, List<Observation>> found = new ConcurrentHashMap<>();

  /// The unhealthy pool and volume states of each host in the last round.
  private final Map<String, List<HealthStatus>> unhealthy = new ConcurrentHashMap<>();

  DiagnosisRound(Monitors monitors, Supplier<Configuration> configuration) {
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
    var hosts = monitors.watched();
    due.keySet().retainAll(hosts.stream().map(HostStatus::host).toList());
    found.keySet().retainAll(due.keySet());
    unhealthy.keySet().retainAll(due.keySet());
    for (var host : hosts) {
      var at = due.computeIfAbsent(host.host(), _ -> now.plus(AGAIN));
      boolean wasClockSetBack = at.isAfter(now.plus(EVERY));
      if (host.isReachable()
          && (hasHealthChanged(host)
              || !at.isAfter(now)
              || wasClockSetBack
              || host.look().host().system().isInventoryCheap())) {
        check(host.look().host(), now);
      }
    }
    return now.plus(Collections.min(List.of(AGAIN, configuration.get().monitors().pollInterval())));
  }

  /// Checks a system that is cheap to ask at once, if its last poll shows another health.
  ///
  /// @return whether it was checked
  boolean checkIfHealthChanged(HostSetup host, Instant now) {
    boolean changed =
        host.system().isInventoryCheap()
            && monitors.watched(host.name()).filter(this::hasHealthChanged).isPresent();
    if (changed) {
      check(host, now);
    }
    return changed;
  }

  private boolean hasHealthChanged(HostStatus host) {
    if (!(host.look() instanceof PollResult.Seen seen)) {
      return false;
    }
    var inventory = seen.inventory().withUsage(seen.usage());
    var now =
        Stream.concat(
                inventory.pools().stream().map(Pool::health),
                inventory.volumes().stream().map(Volume::health))
            .filter(health -> Status.of(health) != Status.OK)
            .toList();
    return !now.equals(Objects.requireNonNullElse(unhealthy.put(host.host(), now), List.of()));
  }

  /// The results of a host's last health check.
  List<Observation> observations(String host) {
    var last = found.get(host);
    return last == null ? Observations.unchecked(host) : last;
  }

  /// Checks a host now.
  void check(HostSetup host, Instant now) {
    due.put(host.name(), now.plus(EVERY));
    try {
      var seen = diagnose(host);
      var before = found.put(host.name(), seen);
      if (!problems(before == null ? List.of() : before).containsAll(problems(seen))) {
        due.put(host.name(), now.plus(AGAIN));
      }
    } catch (StorageSystemException failure) {
      // Earlier results stay; the polls report that the host is unreachable.
      LOG.log(
          System.Logger.Level.WARNING,
          "{0} could not be checked: {1}",
          host.name(),
          failure.getMessage());
    }
  }

  private List<Observation> diagnose(HostSetup host) throws StorageSystemException {
    var current = configuration.get();
    var diagnosis = host.system().diagnose(inventory -> host.advisor(inventory, current));
    var inventory = diagnosis.inventory();
    var extended = extended(inventory);
    var checks = Doctor.withCommonChecks(diagnosis, host.advisor(inventory, current));
    var uncured =
        checks.problems().stream()
            .filter(problem ->
                !extended.contains(problem.subjectId())
                    || !Doctor.isCuredByGrowth(problem.code(), problem.severity() == Severity.INFO))
            .toList();
    return Observations.ofChecks(new HealthCheckResult(inventory, uncured, checks.exemptions()));
  }

  /// The uuids of what this agent extends.
  private Set<String> extended(Inventory inventory) {
    return GrowthItem.of(
            inventory.system(), inventory, configuration.get().growth(), ForecastSource.none())
        .stream()
        .filter(item -> item.rule().mode() == GrowthRule.Mode.MANAGED)
        .map(GrowthItem::uuid)
        .collect(Collectors.toSet());
  }

  private static Set<Map<String, String>> problems(List<Observation> seen) {
    return seen.stream().map(Observation::labels).collect(Collectors.toSet());
  }
}
