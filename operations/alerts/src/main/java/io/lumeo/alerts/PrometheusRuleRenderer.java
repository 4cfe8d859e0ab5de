package io.lumeo.alerts;

import io.lumeo.common.text.YamlWriter;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/// Renders the table of rules as a Prometheus rule file.
///
/// Two things differ in Prometheus: there is no hysteresis, and each step of a rule is its own
/// alert, told apart by `severity` and `threshold`.
public final class PrometheusRuleRenderer {
  private PrometheusRuleRenderer() {}

  /// The file, as YAML.
  public static String yaml(List<AlertRule> rules) {
    var alerts =
        rules.stream()
            .flatMap(rule -> rule.steps().stream().map(step -> alert(rule, step)))
            .toList();
    var group = new TreeMap<>(Map.of("name", "lumeo", "rules", alerts));
    return "# Alert rules for the metrics of a Lumeo agent, generated from its built-in rules.\n"
        + YamlWriter.block(Map.of("groups", List.of(group)))
        + "\n";
  }

  private static Map<String, Object> alert(AlertRule rule, AlertRule.Step step) {
    var next = String.join("\n", rule.next().stream().map(remedy -> placed(rule, remedy)).toList());
    var annotations = new LinkedHashMap<String, String>();
    annotations.put("summary", template(rule, rule.plainTitle()));
    annotations.put("description", rule.meaning());
    annotations.put("next_steps", template(rule, next));

    var alert = new LinkedHashMap<String, Object>();
    alert.put("alert", rule.name());
    alert.put("expr", expression(rule, step));
    if (!rule.hold().isZero()) {
      alert.put("for", duration(rule.hold()));
    }
    alert.put(
        "labels",
        new TreeMap<>(
            Map.of("severity", step.severity().label(), "threshold", number(step.threshold()))));
    alert.put("annotations", annotations);
    return alert;
  }

  /// Prometheus knows a host by its name in the configuration, which need not be one that ssh
  /// reaches. So a host's own program is not put behind `ssh`, and its comment says where to run
  /// it.
  private static String placed(AlertRule rule, Remedy step) {
    var line = step.line();
    boolean isOfHost =
        step.action() == RemedyAction.RUN_PROGRAM && rule.plainTitle().contains("{host}");
    return isOfHost ? line + "; run it on host {host}" : line;
  }

  private static String expression(AlertRule rule, AlertRule.Step step) {
    var comparison = rule.direction() == AlertRule.Direction.ABOVE ? ">=" : "<";
    return "%s %s %s".formatted(rule.measure().expression(), comparison, number(step.threshold()));
  }

  private static String template(AlertRule rule, String text) {
    return AlertTemplates.fill(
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
}
