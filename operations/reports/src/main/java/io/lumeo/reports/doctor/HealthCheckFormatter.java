package io.lumeo.reports.doctor;

import static io.lumeo.alerts.AlertTemplates.oneLine;

import io.lumeo.alerts.AlertText;
import io.lumeo.alerts.BuiltInAlertRules;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.MessageCatalog;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.Severity;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Formats health check problems as text, worst first, each with its consequence and fix.
///
/// ```text
/// CRITICAL  main/pool  Metadata of thin pool main/pool on db1 is 91 % full
///     When the metadata is full, the pool becomes read-only and needs a repair, …
///     $ lumeo pool extend main/pool --metadata 8M
///
/// 1 critical, 0 warnings, 0 notes
/// ```
public final class HealthCheckFormatter {
  private static final int WIDTH = 100;
  private static final String INDENT = "    ";

  private HealthCheckFormatter() {}

  /// The lines, without ends of line.
  public static List<String> lines(HealthCheckReport result) {
    var lines = new ArrayList<String>();
    for (var problem : result.problems()) {
      lines.add("%-8s  %s  %s".formatted(level(problem), problem.subject(), headline(problem)));
      wrap(consequence(problem)).forEach(line -> lines.add(INDENT + line));
      for (var advice : problem.remedies()) {
        step(advice).forEach(line -> lines.add(INDENT + line));
      }
      lines.add("");
    }
    lines.add(summary(result));
    return lines;
  }

  /// Returns the severity's label: `CRITICAL`, `WARNING` or `NOTE`.
  public static String level(Problem problem) {
    return problem.severity() == Severity.INFO ? "NOTE" : problem.severity().name();
  }

  /// The problem and its figures, on one line.
  public static String headline(Problem problem) {
    return oneLine(isDescribedByDetail(problem) ? problem.detail() : problem.title());
  }

  /// The consequence, and the cause unless the [#headline] gives it.
  public static String consequence(Problem problem) {
    return MessageCatalog.meaning(problem.code())
        + (isDescribedByDetail(problem) ? "" : oneLine(AlertText.reasonSentence(problem)));
  }

  private static boolean isDescribedByDetail(Problem problem) {
    return problem.code().category() == ProblemCode.Category.DOCTOR
        || BuiltInAlertRules.of(problem.code()).isChecked();
  }

  /// `1 critical, 2 warnings, 0 notes`.
  static String summary(HealthCheckReport result) {
    return result.problems().isEmpty()
        ? "no problems found"
        : "%d critical, %s, %s"
            .formatted(
                result.count(Severity.CRITICAL),
                HumanFormat.count(result.count(Severity.WARNING), "warning"),
                HumanFormat.count(result.count(Severity.INFO), "note"));
  }

  /// A command at the end gets a line of its own: wrapped, it could not be pasted.
  private static List<String> step(Remedy remedy) {
    if (!remedy.endsWithCommand()) {
      return wrap(remedy.text());
    }
    var sentence = remedy.instruction().replace(Remedy.COMMAND, "").strip();
    var command = "$ " + oneLine(remedy.withInstruction(Remedy.COMMAND).line());
    return sentence.isEmpty()
        ? List.of(command)
        : Stream.concat(wrap(sentence).stream(), Stream.of(command)).toList();
  }

  private static List<String> wrap(String sentence) {
    var lines = new ArrayList<String>();
    var line = new StringBuilder();
    for (var word : Stream.of(sentence.split(" ", -1)).toList()) {
      if (!line.isEmpty() && line.length() + 1 + word.length() > WIDTH - INDENT.length()) {
        lines.add(line.toString());
        line.setLength(0);
      }
      line.append(line.isEmpty() ? "" : " ").append(word);
    }
    lines.add(line.toString());
    return lines;
  }
}
