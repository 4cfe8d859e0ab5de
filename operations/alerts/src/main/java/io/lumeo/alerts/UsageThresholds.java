package io.lumeo.alerts;

import io.lumeo.problem.Severity;
import org.jspecify.annotations.Nullable;

/// The warning and critical usage thresholds, 0 to 1. Null where no rule sets one.
public record UsageThresholds(@Nullable Double warning, @Nullable Double critical) {
  /// No thresholds: any usage is OK.
  public static final UsageThresholds NONE = new UsageThresholds(null, null);

  /// The status at a usage of 0 to 1.
  public DisplayedHealthStatus status(double ratio) {
    if (critical != null && ratio >= critical) {
      return DisplayedHealthStatus.CRITICAL;
    }
    return warning != null && ratio >= warning
        ? DisplayedHealthStatus.WARNING
        : DisplayedHealthStatus.OK;
  }

  static UsageThresholds of(AlertRule rule) {
    return new UsageThresholds(first(rule, Severity.WARNING), first(rule, Severity.CRITICAL));
  }

  private static @Nullable Double first(AlertRule rule, Severity severity) {
    return rule.first(severity).map(rule::usedShare).orElse(null);
  }
}
