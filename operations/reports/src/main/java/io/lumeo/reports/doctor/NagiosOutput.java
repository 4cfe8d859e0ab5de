package io.lumeo.reports.doctor;

import io.lumeo.problem.Problem;
import io.lumeo.problem.Severity;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/// A health check result in the Nagios plugin format: an exit status, one line with performance
/// data after a bar, and one line per further problem.
///
/// @param exit 0 for OK (including notes), 1 for WARNING, 2 for CRITICAL, 3 for UNKNOWN
/// @param lines the first is the summary; none contains another bar
/// @see <a href="https://nagios-plugins.org/doc/guidelines.html">the plugin guidelines</a>
public record NagiosOutput(int exit, List<String> lines) {
  private static final String NAME = "LUMEO";
  private static final int UNKNOWN = 3;

  public NagiosOutput {
    lines = List.copyOf(lines);
  }

  /// Formats a result.
  public static NagiosOutput of(HealthCheckReport result) {
    var problems =
        result.problems().stream().filter(problem -> problem.severity() != Severity.INFO).toList();
    var lines = new ArrayList<String>();
    lines.add(head(result, problems) + " | " + performance(result));
    problems.stream()
        .skip(1)
        .map(problem ->
            plain("%s: %s".formatted(problem.severity(), HealthCheckFormatter.headline(problem))))
        .forEach(lines::add);
    return new NagiosOutput(exit(problems), lines);
  }

  /// Reports that the host could not be checked.
  public static NagiosOutput unknown(String reason) {
    return new NagiosOutput(UNKNOWN, List.of(plain("%s UNKNOWN: %s".formatted(NAME, reason))));
  }

  private static int exit(List<Problem> problems) {
    if (problems.isEmpty()) {
      return 0;
    }
    return problems.getFirst().severity() == Severity.CRITICAL ? 2 : 1;
  }

  private static String head(HealthCheckReport result, List<Problem> problems) {
    if (problems.isEmpty()) {
      return plain("%s OK: %s".formatted(NAME, HealthCheckFormatter.summary(result)));
    }
    var worst = problems.getFirst();
    return plain(
        "%s %s: %s (%s)"
            .formatted(
                NAME,
                worst.severity(),
                HealthCheckFormatter.headline(worst),
                HealthCheckFormatter.summary(result)));
  }

  private static String performance(HealthCheckReport result) {
    var gauges = result.gauges().stream().map(NagiosOutput::gauge).collect(Collectors.joining(" "));
    return (gauges
            + " critical=%d;;0;0 warnings=%d;0;;0 notes=%d;;;0"
                .formatted(
                    result.count(Severity.CRITICAL),
                    result.count(Severity.WARNING),
                    result.count(Severity.INFO)))
        .strip();
  }

  /// `'vg/pool data'=83.25%;80;90;0;100`.
  private static String gauge(UsageGauge gauge) {
    return String.format(
        Locale.ROOT,
        "'%s'=%.2f%%;%.0f;%.0f;0;100",
        plain(gauge.label()).replace("'", "''").replace('=', '_'),
        gauge.ratio() * 100,
        gauge.warning() * 100,
        gauge.critical() * 100);
  }

  /// On one line, and without the bar that begins performance data.
  private static String plain(String text) {
    return text.strip().replaceAll("\\p{Cntrl}", "?").replace('|', '/');
  }
}
