package io.lumeo.alerts;

import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/// Renders the table of rules as a Prometheus rule file.
///
/// Two things differ in Prometheus: there is no hysteresis, and each step of a rule is its own
/// alert, told apart by `severity` and `threshold`.
public final class PrometheusRules {
  private PrometheusRules() {}

  /// The file, as YAML.
  public static String yaml(List<Rule> rules) {
    var yaml = new StringBuilder();
    yaml.append(
        "# Alert rules for the metrics of a Lumeo agent, written from its own table of rules.\n");
    yaml.append("groups:\n  - name: lumeo\n    rules:\n");
    for (var rule : rules) {
      for (var step : rule.steps()) {
        append(yaml, rule, step);
      }
    }
    return yaml.toString();
  }

  private static void append(StringBuilder yaml, Rule rule, Rule.Step step) {
    yaml.append("      - alert: ").append(rule.name()).append('\n');
    yaml.append("        expr: ").append(quoted(expression(rule, step))).append('\n');
    if (!rule.hold().isZero()) {
      yaml.append("        for: ").append(duration(rule.hold())).append('\n');
    }
    yaml.append("        labels:\n");
    yaml.append("          severity: ").append(step.severity().word()).append('\n');
    yaml.append("          threshold: ").append(quoted(number(step.threshold()))).append('\n');
    yaml.append("        annotations:\n");
    yaml.append("          summary: ")
        .append(quoted(template(rule, rule.plainTitle())))
        .append('\n');
    yaml.append("          description: ").append(quoted(rule.meaning())).append('\n');
    var next =
        template(
            rule,
            String.join("\n", rule.next().stream().map(remedy -> placed(rule, remedy)).toList()));
    yaml.append("          next_steps: ").append(quoted(next)).append('\n');
  }

  /// Prometheus knows a host by its name in the configuration, which need not be one that ssh
  /// reaches. So a host's own program is not put behind `ssh`, and its comment says where to run
  /// it.
  private static String placed(Rule rule, Remedy step) {
    var line = step.line();
    boolean isOfHost =
        step.action() == RemedyAction.RUN_PROGRAM && rule.plainTitle().contains("{host}");
    return isOfHost ? line + "; run it on host {host}" : line;
  }

  private static String expression(Rule rule, Rule.Step step) {
    var comparison = rule.direction() == Rule.Direction.ABOVE ? ">=" : "<";
    return "%s %s %s".formatted(rule.measure().expression(), comparison, number(step.threshold()));
  }

  private static String template(Rule rule, String text) {
    return Words.fill(
        text,
        name ->
            name.equals("value") ? rule.quantity().template() : "{{ $labels.%s }}".formatted(name));
  }

  private static String duration(Duration duration) {
    return duration.toSeconds() + "s";
  }

  private static String number(double value) {
    return value == Math.rint(value)
        ? Long.toString((long) value)
        : String.format(Locale.ROOT, "%s", value);
  }

  private static String quoted(String text) {
    return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n") + '"';
  }
}
