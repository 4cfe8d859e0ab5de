package io.lumeo.testing;

/// Chooses the number of repetitions of a randomized test: fewest in `./dev test`, and most in
/// `./dev check --nightly`.
public final class TestRepetitions {
  private TestRepetitions() {}

  /// The count for this run; never less than `usual`.
  public static int of(int usual, int nightly) {
    return of(usual, usual, nightly);
  }

  /// The count for this run: `quick` in `./dev test`, and otherwise at least `usual`.
  public static int of(int quick, int usual, int nightly) {
    if (Boolean.getBoolean("nightly")) {
      return Math.max(usual, nightly);
    }
    return Boolean.getBoolean("quick") ? quick : usual;
  }
}
