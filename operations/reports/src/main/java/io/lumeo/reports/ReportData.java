package io.lumeo.reports;

import io.lumeo.problem.Severity;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/// The content of a report, independent of its format.
///
/// @param from the start of the reporting period
/// @param until its end
/// @param zone the time zone for display
/// @param problems the open problems, in any order
/// @param actions the actions of the period, in any order
/// @param plans the capacity plan of each volume group, followed by the total
/// @param benchmarks the benchmark results, in any order
public record ReportData(
    String title,
    Instant from,
    Instant until,
    Instant createdAt,
    ZoneId zone,
    List<HostReport> hosts,
    List<ReportedProblem> problems,
    List<ReportActivityEntry> actions,
    List<CapacityPlan> plans,
    List<ReportedBenchmark> benchmarks) {

  public ReportData {
    plans = List.copyOf(plans);
    benchmarks = List.copyOf(benchmarks);
    hosts = List.copyOf(hosts);
    problems = List.copyOf(problems);
    actions = List.copyOf(actions);
  }

  List<ReportedProblem> problemsWorstFirst() {
    return problems.stream()
        .sorted(
            Comparator.comparing(ReportedProblem::severity, Comparator.reverseOrder())
                .thenComparing(ReportedProblem::since)
                .thenComparing(ReportedProblem::title))
        .toList();
  }

  /// Sorts unreachable hosts first, then by worst problem, then by name.
  List<HostReport> hostsWorstFirst() {
    return hosts.stream()
        .sorted(
            Comparator.comparing(HostReport::isReachable)
                .thenComparing(this::severityRank, Comparator.reverseOrder())
                .thenComparing(HostReport::name))
        .toList();
  }

  /// Returns 0 for a host without problems.
  private int severityRank(HostReport host) {
    return problems.stream()
        .filter(problem -> problem.host().equals(host.name()))
        .mapToInt(problem -> List.of(Severity.values()).indexOf(problem.severity()) + 1)
        .max()
        .orElse(0);
  }

  Stream<PoolReport> pools() {
    return hostsWorstFirst().stream().flatMap(host -> host.pools().stream());
  }

  /// Whether the pools that can fill have forecasts. One that repeats another has no growth.
  boolean hasAllForecasts() {
    var filling = pools().filter(PoolReport::canFill).toList();
    var growths = filling.stream().flatMap(pool -> Stream.ofNullable(pool.growth())).toList();
    return filling.isEmpty()
        || (!growths.isEmpty() && growths.stream().noneMatch(it -> it.forecast().isEmpty()));
  }

  /// The pools forecast to fill up, earliest first.
  List<FillingPool> firstToBeFull() {
    return hosts.stream()
        .flatMap(host ->
            host.pools().stream()
                .filter(pool -> pool.growth() != null && pool.growth().full() != null)
                .map(pool -> new FillingPool(host, pool, pool.growth(), pool.growth().full())))
        .sorted(Comparator.comparing(entry -> entry.full().early()))
        .toList();
  }

  /// A pool and when it will be full.
  record FillingPool(
      HostReport host, PoolReport pool, PoolUsageTrend growth, PoolUsageTrend.FullDateRange full) {}

  List<ReportActivityEntry> actionsNewestFirst() {
    return actions.stream()
        .sorted(Comparator.comparing(ReportActivityEntry::at).reversed())
        .toList();
  }
}
