package io.lumeo.alerts;

import io.lumeo.alerts.metrics.Metric;
import io.lumeo.problem.MessageCatalog;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.Severity;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/// An alert rule: its condition, severities and text.
///
/// @param direction the side of a threshold on which the rule fires
/// @param steps in order of increasing severity; crossing each is announced. Thresholds rise for
///   [Direction#ABOVE] and fall for [Direction#BELOW]
/// @param hysteresis how far the value must move back past a threshold to leave the step, in the
///   unit of the value, at least 0
/// @param hold how long the value must stay past a threshold before the alert fires
/// @param clearAfter how long the value must be normal before the alert resolves; doubled for each
///   recurrence within a day
/// @param next advice and read-only commands; `{label}` is substituted with shell quoting.
///   Modifying commands are planned instead, see [Alert#remedies]
/// @param overrides per-object replacements for `steps`, keyed by the full label set
@RecordBuilder
public record AlertRule(
    ProblemCode code,
    MetricExpression measure,
    Direction direction,
    List<Step> steps,
    double hysteresis,
    MetricUnit quantity,
    Duration hold,
    Duration clearAfter,
    List<Remedy> next,
    Map<SortedMap<String, String>, List<Step>> overrides)
    implements AlertRuleRecordBuilder.With {

  /// The side of a threshold on which a rule fires.
  public enum Direction {
    /// At the threshold and above it.
    ABOVE,
    /// Under the threshold.
    BELOW
  }

  /// One threshold.
  public record Step(Severity severity, double threshold) {}

  public AlertRule {
    steps = List.copyOf(steps);
    next = List.copyOf(next);
    overrides = Map.copyOf(overrides);
    if (hysteresis < 0 || hold.isNegative() || clearAfter.isNegative()) {
      throw new IllegalArgumentException(
          "rule %s cannot have a negative hysteresis or duration".formatted(code.ruleName()));
    }
    requireOrder(code.ruleName(), direction, steps);
    for (var own : overrides.values()) {
      requireOrder(code.ruleName(), direction, own);
    }
  }

  private static void requireOrder(String name, Direction direction, List<Step> steps) {
    if (steps.isEmpty()) {
      throw new IllegalArgumentException(
          "alert rule %s needs at least one step (a threshold and its severity)".formatted(name));
    }
    for (var i = 1; i < steps.size(); i++) {
      var grows = steps.get(i).threshold() > steps.get(i - 1).threshold();
      if (grows != (direction == Direction.ABOVE)
          || steps.get(i).severity().compareTo(steps.get(i - 1).severity()) < 0) {
        throw new IllegalArgumentException(
            "the thresholds of alert rule %s must be in order of increasing severity"
                .formatted(name));
      }
    }
  }

  /// The rule's name, such as `PoolDataFull`; part of an alert's identity.
  public String name() {
    return code.ruleName();
  }

  /// The title with a placeholder for each label, for use without a specific alert.
  public String plainTitle() {
    return MessageCatalog.title(
        code,
        Map.of(
            "term",
            "pool",
            "group",
            "volume group",
            "pool",
            "{vg}/{pool}",
            "volume",
            "{vg}/{lv}",
            "value",
            "{value}"));
  }

  /// The consequence for users of the storage.
  public String meaning() {
    return MessageCatalog.meaning(code);
  }

  /// The mildest step of a severity.
  public Optional<Step> first(Severity severity) {
    return steps.stream().filter(step -> step.severity() == severity).findFirst();
  }

  /// The used share at which a step is reached, also for a rule on what is left.
  public double usedShare(Step step) {
    return direction == Direction.ABOVE ? step.threshold() : 1 - step.threshold();
  }

  /// Whether one value is strictly worse than another.
  public boolean isWorse(double value, double than) {
    return direction == Direction.ABOVE ? value > than : value < than;
  }

  /// Returns a copy with a new first threshold for each given severity. Other steps are kept if
  /// they are still in order. If two thresholds are equal, critical wins.
  public AlertRule withLevels(Map<Severity, Double> levels) {
    var kept = new ArrayList<Step>();
    for (var step : steps) {
      if (kept.isEmpty() || kept.getLast().severity() != step.severity()) {
        double level = levels.getOrDefault(step.severity(), step.threshold());
        kept.removeIf(milder -> !isWorse(level, milder.threshold()));
        kept.add(new Step(step.severity(), level));
      } else if (isWorse(step.threshold(), kept.getLast().threshold())) {
        kept.add(step);
      }
    }
    return withSteps(kept);
  }

  /// Returns a copy whose built-in next steps use the given command options.
  public AlertRule withCommandOptions(List<String> options) {
    return withNext(next.stream().map(step -> step.withOptions(options)).toList());
  }

  /// Whether the rule is driven by a health check instead of an inventory metric.
  public boolean isChecked() {
    return measure instanceof MetricExpression.Gauge gauge && gauge.metric() == Metric.PROBLEM;
  }

  /// The steps that apply to the object with these labels.
  public List<Step> stepsOf(SortedMap<String, String> labels) {
    return overrides.isEmpty() ? steps : overrides.getOrDefault(labels, steps);
  }

  /// The index of the most severe step that `value` has reached, or -1. Hysteresis applies to the
  /// steps up to `level`, which were already reached. NaN reaches none.
  int reached(SortedMap<String, String> labels, double value, int level) {
    var own = stepsOf(labels);
    for (var i = own.size() - 1; i >= 0; i--) {
      var margin = i <= level ? hysteresis : 0;
      var threshold = own.get(i).threshold();
      var over =
          switch (direction) {
            case ABOVE -> value >= threshold - margin;
            case BELOW -> value < threshold + margin;
          };
      if (over) {
        return i;
      }
    }
    return -1;
  }

  /// Whether this rule alerts on the time left and `value` is at least ten times that time: the
  /// filling has stopped.
  boolean isBurstOver(SortedMap<String, String> labels, double value) {
    var first = stepsOf(labels).getFirst();
    return quantity == MetricUnit.SECONDS
        && direction == Direction.BELOW
        && first.severity() == Severity.CRITICAL
        && value >= 10 * first.threshold();
  }

  Severity severity(SortedMap<String, String> labels, int level) {
    var own = stepsOf(labels);
    return own.get(Math.clamp(level, 0, own.size() - 1)).severity();
  }
}
