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
/// @param concerns the open problems, in any order
/// @param done the actions of the period, in any order
/// @param plans the capacity plan of each volume group, followed by the total
/// @param measured the benchmark results, in any order
public record ReportData(
    String title,
    Instant from,
    Instant until,
    Instant madeAt,
    ZoneId zone,
    List<HostReport> hosts,
    List<ReportedProblem> concerns,
    List<ReportedAction> done,
    List<CapacityPlan> plans,
    List<Measured> measured) {

  public ReportData {
    plans = List.copyOf(plans);
    measured = List.copyOf(measured);
    hosts = List.copyOf(hosts);
    concerns = List.copyOf(concerns);
    done = List.copyOf(done);
  }

  List<ReportedProblem> concernsWorstFirst() {
    return concerns.stream()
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
                .thenComparing(this::gravity, Comparator.reverseOrder())
                .thenComparing(HostReport::name))
        .toList();
  }

  /// Returns 0 for a host without problems.
  private int gravity(HostReport host) {
    return concerns.stream()
        .filter(concern -> concern.host().equals(host.name()))
        .mapToInt(concern -> List.of(Severity.values()).indexOf(concern.severity()) + 1)
        .max()
        .orElse(0);
  }

  Stream<PoolReport> pools() {
    return hostsWorstFirst().stream().flatMap(host -> host.pools().stream());
  }

  /// Whether the pools that can fill have forecasts. One that repeats another has no growth.
  boolean isAllForeseen() {
    var filling = pools().filter(PoolReport::canFill).toList();
    var growths = filling.stream().flatMap(pool -> Stream.ofNullable(pool.growth())).toList();
    return filling.isEmpty()
        || (!growths.isEmpty() && growths.stream().noneMatch(it -> it.forecast().isEmpty()));
  }

  /// The pools forecast to fill up, earliest first.
  List<Foreseen> firstToBeFull() {
    return hosts.stream()
        .flatMap(host ->
            host.pools().stream()
                .filter(pool -> pool.growth() != null && pool.growth().full() != null)
                .map(pool -> new Foreseen(host, pool, pool.growth(), pool.growth().full())))
        .sorted(Comparator.comparing(foreseen -> foreseen.full().early()))
        .toList();
  }

  /// A pool and when it will be full.
  record Foreseen(HostReport host, PoolReport pool, Growth growth, Growth.Full full) {}

  List<ReportedAction> doneNewestFirst() {
    return done.stream().sorted(Comparator.comparing(ReportedAction::at).reversed()).toList();
  }
}
