package io.lumeo.alerts;

import java.util.Locale;

/// The severity of an alert, from mild to grave.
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
