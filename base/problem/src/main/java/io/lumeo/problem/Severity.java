package io.lumeo.problem;

import java.util.Locale;

/// The severity of a problem, in ascending order.
public enum Severity {
  /// A note: worth knowing, and nothing breaks by it alone.
  INFO,
  /// Within days: a ticket.
  WARNING,
  /// Now: a page. Never held back to be grouped.
  CRITICAL;

  /// As messages and labels write it: `info`, `warning`, `critical`.
  public String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}
