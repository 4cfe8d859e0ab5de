package io.lumeo.service.monitoring;

import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.json.JsonSchema;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.reports.doctor.HealthCheckFormatter;
import io.lumeo.reports.doctor.HealthCheckReport;
import io.lumeo.reports.doctor.UsageGauge;
import io.lumeo.storage.health.ChangeRemedyConverter;
import io.lumeo.storage.property.FormerPropertyChange;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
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
      @JsonSchema(RemedyChange.class) @Nullable Object parameters) {
    static DoctorRemedyView of(Remedy advice) {
      var change =
          Optional.ofNullable(ChangeRemedyConverter.toChange(advice))
              .map(FormerPropertyChange::describeRemedy);
      return new DoctorRemedyView(
          advice.kind(),
          advice.action(),
          advice.text(),
          change.flatMap(it -> JsonRecordMapper.typeName(it.getClass())).orElse(null),
          change.orElse(null));
    }
  }

  /// The schema of a remedy's parameters, which may be one of the former subtypes of `Change`.
  public record RemedyChange() implements Supplier<Map<String, Object>> {
    @Override
    public Map<String, Object> get() {
      return Map.of("$ref", "#/components/schemas/Change");
    }
  }
}
