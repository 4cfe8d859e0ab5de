package io.lumeo.alerts;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The state kept between two evaluations.
///
/// @param messagedAt when people were last told something, or null
public record AlertState(List<Alert> alerts, @Nullable Instant messagedAt) {

  public AlertState {
    alerts = List.copyOf(alerts);
  }

  /// Nothing was ever seen.
  public static AlertState empty() {
    return new AlertState(List.of(), null);
  }
}
