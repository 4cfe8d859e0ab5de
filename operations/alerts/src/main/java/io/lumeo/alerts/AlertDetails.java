package io.lumeo.alerts;

import io.lumeo.problem.Problem;
import io.lumeo.problem.Severity;
import java.time.Instant;
import java.util.Optional;

/// An alert with its details for display, announced or not.
///
/// @param problem ready for display; a pending alert has the severity of the step that it waits for
/// @param status what its condition amounts to now, without hold times and hysteresis
/// @param since when it began to fire, or else when it last changed
/// @param silence that keeps it from being announced now, if one does
public record AlertDetails(
    Alert alert,
    Problem problem,
    DisplayedHealthStatus status,
    AlertText text,
    Instant since,
    Optional<Silence> silence) {

  public Severity severity() {
    return problem.severity();
  }

  /// Whether it fires as a warning or worse, and is not silenced.
  public boolean isActive() {
    return alert.phase() == Alert.Phase.FIRING && severity() != Severity.INFO && silence.isEmpty();
  }
}
