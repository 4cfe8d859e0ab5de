package io.lumeo.problem;

import java.util.Objects;

/// An exception that describes itself as a [Problem].
public interface ProblemDescribingException {
  /// The code, the message without its remedies, and the remedies.
  Problem problem();

  /// Returns the detail of the problem as a message.
  default Message reason() {
    return Message.verbatim(problem().detail());
  }

  /// Converts any failure to a problem. An exception that is not a `ProblemDescribingException`
  /// counts as an I/O error.
  static Problem problemOf(Throwable failure) {
    return failure instanceof ProblemDescribingException source
        ? source.problem()
        : Problem.of(
            ProblemCode.IO_ERROR,
            "",
            Objects.requireNonNullElse(failure.getMessage(), failure.getClass().getSimpleName()));
  }
}
