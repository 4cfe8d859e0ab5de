package io.lumeo.storage.health;

import io.lumeo.problem.Remedy;
import java.util.List;

/// Health of a pool or volume: a state and, unless OK, a one-sentence reason.
///
/// @param reason what is wrong and what it means; empty when [State#OK]
/// @param remedies what to do, best first
public record Health(State state, String reason, List<Remedy> remedies) {

  /// From best to worst.
  public enum State {
    OK,
    /// The system did not say.
    UNKNOWN,
    /// Works with full redundancy, but an operator has to act: a disk is nearly full, for example.
    WARNING,
    /// Works, and wants a person soon: a device is missing from a mirror, a check is needed.
    DEGRADED,
    /// Takes no writes for want of space.
    OUT_OF_SPACE,
    /// Takes no writes.
    READ_ONLY,
    /// A classic snapshot that overflowed, or another thing whose content is lost.
    INVALID,
    FAILED
  }

  private static final Health FINE = new Health(State.OK, "");

  public Health(State state, String reason, Remedy... remedies) {
    this(state, reason, List.of(remedies));
  }

  public static Health ok() {
    return FINE;
  }

  public boolean isOk() {
    return state == State.OK;
  }

  /// The reason followed by the remedies.
  public String message() {
    return Remedy.appendTo(reason, remedies);
  }
}
