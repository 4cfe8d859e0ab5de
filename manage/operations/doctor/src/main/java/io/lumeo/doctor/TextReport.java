package io.lumeo.doctor;

import io.lumeo.alerts.Severity;
import io.lumeo.storage.Advice;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// An examination as text: worst first, each finding with its consequence and fix.
///
/// ```text
/// CRITICAL  main/pool  Metadata of thin pool main/pool on db1 is 91 % full
///     When it is full, the whole pool turns read-only and needs a repair, …
///     $ lumeo pool extend main/pool --metadata 8M
///
/// 1 critical, 0 warnings, 0 notes
/// ```
public final class TextReport {
  private static final int WIDTH = 100;
  private static final String INDENT = "    ";

  private static final Pattern ENDS_IN_COMMAND = Pattern.compile("(.+:) ([a-z][\\w-]* .*[^.])");

  private TextReport() {}

  /// The lines, without ends of line.
  public static List<String> lines(Examination examination) {
    var lines = new ArrayList<String>();
    for (var finding : examination.findings()) {
      lines.add("%-8s  %s  %s".formatted(finding.level(), finding.subject(), finding.problem()));
      wrap(finding.consequence()).forEach(line -> lines.add(INDENT + line));
      for (var advice : finding.advice()) {
        if (advice.kind() == Advice.Kind.MANUAL) {
          manual(advice.line()).forEach(line -> lines.add(INDENT + line));
        } else {
          lines.add(INDENT + "$ " + advice.line());
        }
      }
      lines.add("");
    }
    lines.add(summary(examination));
    return lines;
  }

  /// `1 critical, 2 warnings, 0 notes`.
  static String summary(Examination examination) {
    return examination.findings().isEmpty()
        ? "nothing found that would bite"
        : "%d critical, %s, %s"
            .formatted(
                examination.count(Severity.CRITICAL),
                count(examination.count(Severity.WARNING), "warning"),
                count(examination.count(Severity.INFO), "note"));
  }

  private static String count(long count, String what) {
    return count == 1 ? "1 " + what : count + " " + what + "s";
  }

  /// A command at the end gets a line of its own: wrapped, it could not be pasted.
  private static List<String> manual(String step) {
    var parts = ENDS_IN_COMMAND.matcher(step);
    return parts.matches()
        ? Stream.concat(wrap(parts.group(1)).stream(), Stream.of("$ " + parts.group(2))).toList()
        : wrap(step);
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
