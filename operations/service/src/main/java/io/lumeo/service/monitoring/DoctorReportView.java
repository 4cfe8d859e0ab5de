package io.lumeo.service.monitoring;

import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.reports.doctor.HealthCheckFormatter;
import io.lumeo.reports.doctor.HealthCheckReport;
import io.lumeo.reports.doctor.UsageGauge;
import io.lumeo.storage.health.ChangeRemedyConverter;
import io.lumeo.storage.plan.Change;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The structured output of a [HealthCheckReport].
public record DoctorReportView(
    String system, Instant takenAt, List<DoctorProblemView> problems, List<UsageGauge> gauges) {

  public static DoctorReportView of(HealthCheckReport examination) {
    return new DoctorReportView(
        examination.system(),
        examination.takenAt(),
        examination.problems().stream().map(DoctorProblemView::of).toList(),
        examination.gauges());
  }

  /// A [Problem].
  public record DoctorProblemView(
      String severity,
      ProblemCode code,
      String subject,
      Map<String, String> arguments,
      String problem,
      String consequence,
      List<DoctorRemedyView> advice) {
    static DoctorProblemView of(Problem problem) {
      return new DoctorProblemView(
          HealthCheckFormatter.level(problem).toLowerCase(Locale.ROOT),
          problem.code(),
          problem.subject(),
          problem.arguments(),
          HealthCheckFormatter.headline(problem),
          HealthCheckFormatter.consequence(problem),
          problem.remedies().stream().map(DoctorRemedyView::of).toList());
    }
  }

  /// A [Remedy].
  ///
  /// @param change which change it is, such as `extend-volume`; null where it is none
  public record DoctorRemedyView(
      Remedy.Kind kind,
      RemedyAction action,
      String text,
      @Nullable String change,
      @Nullable Change parameters) {
    static DoctorRemedyView of(Remedy advice) {
      var change = ChangeRemedyConverter.toChange(advice);
      return new DoctorRemedyView(
          advice.kind(),
          advice.action(),
          advice.text(),
          change == null ? null : change.kind(),
          change);
    }
  }
}
