package io.lumeo.alerts;

import io.lumeo.problem.Severity;
import io.lumeo.storage.health.HealthStatus;

/// The displayed state of a system, pool or volume, from best to worst. See [HealthOverview].
public enum DisplayedHealthStatus {
  OK,
  WARNING,
  CRITICAL;

  /// Maps a severity to a status; `info` is OK.
  public static DisplayedHealthStatus of(Severity severity) {
    return switch (severity) {
      case INFO -> OK;
      case WARNING -> WARNING;
      case CRITICAL -> CRITICAL;
    };
  }

  /// Maps the health that a driver reports, which applies before any alert has fired.
  public static DisplayedHealthStatus of(HealthStatus health) {
    return switch (health.state()) {
      case OK, UNKNOWN -> OK;
      case WARNING, DEGRADED -> WARNING;
      case OUT_OF_SPACE, READ_ONLY, INVALID, FAILED -> CRITICAL;
    };
  }

  /// The worse of the two.
  public DisplayedHealthStatus or(DisplayedHealthStatus other) {
    return compareTo(other) >= 0 ? this : other;
  }
}
