package io.lumeo.reports.doctor;

import static io.lumeo.problem.Remedy.inspect;
import static io.lumeo.problem.Remedy.manual;

import io.lumeo.problem.Problem;
import io.lumeo.problem.Severity;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/// The health check result of one system.
///
/// @param system the system's name
/// @param takenAt the time of the inventory
/// @param problems most severe first
/// @param gauges the usage of its pools and snapshots
public record HealthCheckReport(
    String system, Instant takenAt, List<Problem> problems, List<UsageGauge> gauges) {

  private static final Comparator<Problem> WORST_FIRST =
      Comparator.comparing(Problem::severity, Comparator.reverseOrder())
          .thenComparing(Problem::code)
          .thenComparing(Problem::subject);

  public HealthCheckReport {
    problems = problems.stream().sorted(WORST_FIRST).toList();
    gauges = List.copyOf(gauges);
  }

  public long count(Severity severity) {
    return problems.stream().filter(problem -> problem.severity() == severity).count();
  }

  /// Returns a copy adjusted for objects that Lumeo's growth rules extend, since LVM's auto-extend
  /// would conflict with those rules.
  ///
  /// @param extended the uuids of those objects
  /// @param isAgentRunning whether an agent is running to apply the rules
  public HealthCheckReport withManagedGrowth(Set<String> extended, boolean isAgentRunning) {
    var others = new ArrayList<Problem>();
    for (var problem : problems) {
      if (!HealthChecker.isResolvedByAutoExtend(problem.code(), problem.severity() == Severity.INFO)
          || !extended.contains(problem.subjectId())) {
        others.add(problem);
      } else if (!isAgentRunning) {
        others.add(
            problem.withRemedies(
                List.of(
                    manual(
                        "An auto-extend rule is configured, but no running agent was"
                            + " detected to apply it."),
                    manual("Start the lumeo-agent service."),
                    inspect("systemctl status lumeo-agent"))));
      }
    }
    return new HealthCheckReport(system, takenAt, others, gauges);
  }
}
