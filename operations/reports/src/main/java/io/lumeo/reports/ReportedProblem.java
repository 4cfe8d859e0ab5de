package io.lumeo.reports;

import io.lumeo.alerts.AlertNotification;
import io.lumeo.problem.Severity;
import io.lumeo.problem.SystemLabels;
import java.time.Instant;
import java.util.List;

/// A problem that a report lists as requiring action.
///
/// @param host the affected host, or empty
/// @param nextSteps the suggested steps
public record ReportedProblem(
    Severity severity,
    String host,
    String title,
    String meaning,
    List<String> nextSteps,
    Instant since) {

  public ReportedProblem {
    nextSteps = List.copyOf(nextSteps);
  }

  /// Whether one of the steps is a command. A sentence begins with a capital, and no command does.
  static boolean isCommand(String step) {
    return !step.isEmpty() && !Character.isUpperCase(step.codePointAt(0));
  }

  /// Returns a copy that shows its host by its label.
  public ReportedProblem labeled(SystemLabels labels) {
    return new ReportedProblem(severity, labels.of(host), title, meaning, nextSteps, since);
  }

  /// Converts the notification of a firing alert.
  public static ReportedProblem of(AlertNotification notice) {
    return new ReportedProblem(
        notice.severity(),
        notice.alert().labels().getOrDefault("host", ""),
        notice.text().title(),
        notice.text().meaning(),
        notice.text().next(),
        notice.begunAt());
  }
}
