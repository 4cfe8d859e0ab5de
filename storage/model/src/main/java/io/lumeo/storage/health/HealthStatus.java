package io.lumeo.storage.health;

import io.lumeo.problem.Remedy;
import java.util.List;

/// The health of a pool or volume: a state and, unless OK, a one-sentence reason.
///
/// @param reason the problem and its consequence; empty when [State#OK]
/// @param remedies the suggested fixes, best first
public record HealthStatus(State state, String reason, List<Remedy> remedies) {

  /// The health states, from best to worst.
  public enum State {
    OK,
    /// The system did not report a state.
    UNKNOWN,
    /// Works with full redundancy, but an operator has to act: a disk is nearly full, for example.
    WARNING,
    /// Works, but needs action soon: a mirror is missing a device, or a check is needed.
    DEGRADED,
    /// Rejects writes for lack of space.
    OUT_OF_SPACE,
    /// Rejects writes.
    READ_ONLY,
    /// The content is lost, as in a classic snapshot that overflowed.
    INVALID,
    FAILED
  }

  private static final HealthStatus HEALTHY = new HealthStatus(State.OK, "");

  public HealthStatus(State state, String reason, Remedy... remedies) {
    this(state, reason, List.of(remedies));
  }

  public static HealthStatus ok() {
    return HEALTHY;
  }

  public boolean isOk() {
    return state == State.OK;
  }

  /// The reason followed by the remedies.
  public String message() {
    return Remedy.appendTo(reason, remedies);
  }
}
