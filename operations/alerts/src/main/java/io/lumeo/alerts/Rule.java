package io.lumeo.alerts;

import io.lumeo.alerts.metrics.Metric;
import io.lumeo.common.json.Records;
import io.lumeo.problem.MessageCatalog;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.Severity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/// An alert rule: its condition, severities and text.
///
/// @param direction on which side of a step's threshold trouble lies
/// @param steps from mild to grave: crossing each is announced. Thresholds rise [Direction#ABOVE]
///   and fall [Direction#BELOW]
/// @param hysteresis how far back over a threshold the value must come before the step is left, in
///   the unit of the value, at least 0
/// @param hold how long the value must stay over a threshold before it is believed
/// @param clearAfter how long it must be well before that is believed; doubled for each time the
///   alert came back within a day
/// @param next sentences, and commands that only look: `{label}` is filled in quoted for a shell. A
///   command that changes something is never written here but planned, see [Alert#remedies]
/// @param exceptions the steps of single things, by all of their labels, in place of `steps`
public record Rule(
    ProblemCode code,
    Measure measure,
    Direction direction,
    List<Step> steps,
    double hysteresis,
    Quantity quantity,
    Duration hold,
    Duration clearAfter,
    List<Remedy> next,
    Map<SortedMap<String, String>, List<Step>> exceptions) {

  /// Where trouble lies.
  public enum Direction {
    /// At the threshold and above it.
    ABOVE,
    /// Under the threshold.
    BELOW
  }

  /// One threshold.
  public record Step(Severity severity, double threshold) {}

  public Rule {
    steps = List.copyOf(steps);
    next = List.copyOf(next);
    exceptions = Map.copyOf(exceptions);
    if (hysteresis < 0 || hold.isNegative() || clearAfter.isNegative()) {
      throw new IllegalArgumentException(
          "rule %s cannot have a negative hysteresis or duration".formatted(code.ruleName()));
    }
    requireOrder(code.ruleName(), direction, steps);
    for (var own : exceptions.values()) {
      requireOrder(code.ruleName(), direction, own);
    }
  }

  private static void requireOrder(String name, Direction direction, List<Step> steps) {
    if (steps.isEmpty()) {
      throw new IllegalArgumentException("rule %s needs at least one step".formatted(name));
    }
    for (var i = 1; i < steps.size(); i++) {
      var grows = steps.get(i).threshold() > steps.get(i - 1).threshold();
      if (grows != (direction == Direction.ABOVE)
          || steps.get(i).severity().compareTo(steps.get(i - 1).severity()) < 0) {
        throw new IllegalArgumentException(
            "the steps of rule %s must go from mild to grave".formatted(name));
      }
    }
  }

  /// In the form `PoolDataFull`; part of an alert's identity.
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

  /// The same rule with another first threshold for each of these severities. Further steps stay
  /// where they still fit between and beyond them. Where both are equal, it is critical.
  public Rule withLevels(Map<Severity, Double> levels) {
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

  /// The same rule with other thresholds.
  public Rule withSteps(List<Step> others) {
    return Records.with(this, "steps", others);
  }

  /// The same rule that believes after another time.
  public Rule withHold(Duration other) {
    return Records.with(this, "hold", other);
  }

  /// The same rule with other thresholds for single things.
  public Rule withExceptions(Map<SortedMap<String, String>, List<Step>> others) {
    return Records.with(this, "exceptions", others);
  }

  /// The same rule with these options for the built-in actions among its next steps.
  public Rule withCommandOptions(List<String> options) {
    return Records.with(
        this, "next", next.stream().map(step -> step.withOptions(options)).toList());
  }

  /// Whether only a check finds it, and no figure of an inventory.
  public boolean isChecked() {
    return measure instanceof Measure.Gauge gauge && gauge.metric() == Metric.TROUBLE;
  }

  /// The steps that hold for the thing with these labels.
  public List<Step> stepsOf(SortedMap<String, String> labels) {
    return exceptions.isEmpty() ? steps : exceptions.getOrDefault(labels, steps);
  }

  /// The index of the gravest step that `value` has reached, or -1. A step up to `level`, already
  /// reached, is left only by more than the hysteresis. NaN reaches none.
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
    return quantity == Quantity.SECONDS
        && direction == Direction.BELOW
        && first.severity() == Severity.CRITICAL
        && value >= 10 * first.threshold();
  }

  Severity severity(SortedMap<String, String> labels, int level) {
    var own = stepsOf(labels);
    return own.get(Math.clamp(level, 0, own.size() - 1)).severity();
  }
}
