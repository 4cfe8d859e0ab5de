package io.lumeo.alerts;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The alert state kept between two evaluations.
///
/// @param messagedAt when the last message was sent, or null
public record AlertState(List<Alert> alerts, @Nullable Instant messagedAt) {

  public AlertState {
    alerts = List.copyOf(alerts);
  }

  /// The initial state.
  public static AlertState empty() {
    return new AlertState(List.of(), null);
  }
}
