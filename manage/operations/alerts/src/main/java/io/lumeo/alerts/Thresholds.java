package io.lumeo.alerts;

import org.jspecify.annotations.Nullable;

/// The warning and critical usage thresholds, 0 to 1. Null where no rule sets one.
public record Thresholds(@Nullable Double warning, @Nullable Double critical) {
  static final Thresholds NONE = new Thresholds(null, null);

  static Thresholds of(Rule rule) {
    return new Thresholds(first(rule, Severity.WARNING), first(rule, Severity.CRITICAL));
  }

  private static @Nullable Double first(Rule rule, Severity severity) {
    return rule.first(severity).map(rule::usedShare).orElse(null);
  }
}
