package io.lumeo.common.json;

import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.ProblemDescribingException;
import io.lumeo.problem.Remedy;
import java.io.IOException;
import java.util.List;

/// Thrown when input is not valid JSON or does not match the expected type. The message gives the
/// location and the reason.
public final class InvalidJsonException extends IOException implements ProblemDescribingException {
  private static final long serialVersionUID = 1;

  private final transient Problem problem;

  public InvalidJsonException(String message, Remedy... remedies) {
    super(Remedy.appendTo(message, List.of(remedies)));
    problem = Problem.of(ProblemCode.INVALID_ARGUMENT, "", message, remedies);
  }

  @Override
  public Problem problem() {
    return problem;
  }
}
