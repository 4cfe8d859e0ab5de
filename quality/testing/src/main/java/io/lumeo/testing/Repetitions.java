package io.lumeo.testing;

/// How often a randomized test repeats: less in every check, more in `./dev check --nightly`.
public final class Repetitions {
  private Repetitions() {}

  /// The count for this run; never less than `usual`.
  public static int of(int usual, int nightly) {
    return Boolean.getBoolean("nightly") ? Math.max(usual, nightly) : usual;
  }
}
