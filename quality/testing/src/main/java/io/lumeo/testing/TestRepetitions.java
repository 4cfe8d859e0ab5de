package io.lumeo.testing;

/// Chooses the number of repetitions of a randomized test: most in `./dev check --nightly`.
public final class TestRepetitions {
  private TestRepetitions() {}

  /// The count for this run; never less than `usual`.
  public static int of(int usual, int nightly) {
    return Boolean.getBoolean("nightly") ? Math.max(usual, nightly) : usual;
  }
}
