package io.lumeo.reports.doctor;

import static io.lumeo.problem.Remedy.look;
import static io.lumeo.problem.Remedy.manual;

import io.lumeo.problem.Problem;
import io.lumeo.problem.Severity;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/// The doctor's result for one system.
///
/// @param system its name
/// @param takenAt when it was looked at
/// @param findings worst first
/// @param gauges how full its pools and snapshots are
public record Examination(
    String system, Instant takenAt, List<Problem> findings, List<Gauge> gauges) {

  private static final Comparator<Problem> WORST_FIRST =
      Comparator.comparing(Problem::severity, Comparator.reverseOrder())
          .thenComparing(Problem::code)
          .thenComparing(Problem::subject);

  public Examination {
    findings = findings.stream().sorted(WORST_FIRST).toList();
    gauges = List.copyOf(gauges);
  }

  public long count(Severity severity) {
    return findings.stream().filter(finding -> finding.severity() == severity).count();
  }

  /// The same for a host where Lumeo's growth rules extend some things. LVM's own autoextend would
  /// keep Lumeo from doing so.
  ///
  /// @param extended their uuids
  /// @param watched whether an agent is seen to run that does it
  public Examination whereLumeoExtends(Set<String> extended, boolean watched) {
    var others = new ArrayList<Problem>();
    for (var finding : findings) {
      if (!Doctor.isCuredByGrowth(finding.code(), finding.severity() == Severity.INFO)
          || !extended.contains(finding.subjectId())) {
        others.add(finding);
      } else if (!watched) {
        others.add(
            finding.withRemedies(
                List.of(
                    manual(
                        "A growth rule of Lumeo's is to extend it, and no agent is seen to run here."),
                    manual("Start the service lumeo-agent."),
                    look("systemctl status lumeo-agent"))));
      }
    }
    return new Examination(system, takenAt, others, gauges);
  }
}
