package io.lumeo.alerts;

import io.lumeo.problem.Severity;
import java.util.Optional;

/// The part of [AlertDetails] that needs no text, and is therefore cheap to compute for all alerts.
public record AlertSummary(
    Alert alert, Severity severity, DisplayedHealthStatus status, Optional<Silence> silence) {
  /// Whether the alert has the same phase, severity, status, remedies and silence. Its value may
  /// differ.
  public boolean isLike(AlertSummary other) {
    return alert.phase() == other.alert.phase()
        && severity == other.severity
        && status == other.status
        && alert.remedies().equals(other.alert.remedies())
        && silence.map(Silence::id).equals(other.silence.map(Silence::id));
  }
}
