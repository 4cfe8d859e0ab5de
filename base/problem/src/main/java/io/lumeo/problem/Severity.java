package io.lumeo.problem;

import java.util.Locale;

/// The severity of a problem, in ascending order.
public enum Severity {
  /// Informational; harmless on its own.
  INFO,
  /// Requires action within days (a ticket).
  WARNING,
  /// Requires immediate action (a page). Never delayed for grouping.
  CRITICAL;

  /// The name in messages and labels: `info`, `warning`, `critical`.
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
