package io.lumeo.block;

import java.util.Arrays;

/// Checks for states that only a bug can cause. Unlike `assert`, they also run in production: they
/// guard the steps that destroy data, such as a punch, a free or a write in place.
public final class Invariant {
  private Invariant() {}

  /// Checks one invariant.
  ///
  /// @param rule what must hold
  /// @param values those that would disagree, for the message
  /// @throws IllegalStateException if it does not hold; the caller's storage must stop writing
  public static void check(boolean holds, String rule, Object... values) {
    if (!holds) {
      throw new IllegalStateException(
          "invariant violated: %s %s; report this bug".formatted(rule, Arrays.toString(values)));
    }
  }
}
