package io.lumeo.alerts;

import io.lumeo.problem.Severity;
import org.jspecify.annotations.Nullable;

/// The warning and critical usage thresholds, 0 to 1. Null where no rule sets one.
public record Thresholds(@Nullable Double warning, @Nullable Double critical) {
  /// No thresholds: any usage is OK.
  public static final Thresholds NONE = new Thresholds(null, null);

  /// The status at a usage of 0 to 1.
  public Status status(double ratio) {
    if (critical != null && ratio >= critical) {
      return Status.CRITICAL;
    }
    return warning != null && ratio >= warning ? Status.WARNING : Status.OK;
  }

  static Thresholds of(Rule rule) {
    return new Thresholds(first(rule, Severity.WARNING), first(rule, Severity.CRITICAL));
  }

  private static @Nullable Double first(Rule rule, Severity severity) {
    return rule.first(severity).map(rule::usedShare).orElse(null);
  }
}
