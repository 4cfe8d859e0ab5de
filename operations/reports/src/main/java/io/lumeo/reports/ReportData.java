package io.lumeo.reports;

import io.lumeo.problem.Severity;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/// The content of a report, independent of its format.
///
/// @param title such as `Storage of the week`
/// @param from the beginning of the time it is about
/// @param until its end
/// @param zone that times are written in
/// @param concerns what needs a person, in any order
/// @param done what was done in that time, in any order
/// @param plans how large groups must become, the last of them all together
/// @param measured what was measured of these machines, in any order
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

  /// Hosts that do not answer, then those with the gravest concerns, then by name.
  List<HostReport> hostsWorstFirst() {
    return hosts.stream()
        .sorted(
            Comparator.comparing(HostReport::isReachable)
                .thenComparing(this::gravity, Comparator.reverseOrder())
                .thenComparing(HostReport::name))
        .toList();
  }

  /// 0 for a host that needs no attention.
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
