package io.lumeo.problem;

import java.util.Objects;

/// An exception that describes itself as a [Problem].
public interface ProblemSource {
  /// The code, the message without its remedies, and the remedies.
  Problem problem();

  /// Converts any failure to a problem. An exception that is not a `ProblemSource` counts as an I/O
  /// error.
  static Problem problemOf(Throwable failure) {
    return failure instanceof ProblemSource source
        ? source.problem()
        : Problem.of(
            ProblemCode.IO_ERROR,
            "",
            Objects.requireNonNullElse(failure.getMessage(), failure.getClass().getSimpleName()));
  }
}
