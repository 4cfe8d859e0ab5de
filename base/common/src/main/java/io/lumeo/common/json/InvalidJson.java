package io.lumeo.common.json;

import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.ProblemSource;
import io.lumeo.problem.Remedy;
import java.io.IOException;
import java.util.List;

/// A text is not JSON, or not JSON of the expected type. The message says where and why.
public final class InvalidJson extends IOException implements ProblemSource {
  private static final long serialVersionUID = 1;

  private final transient Problem problem;

  public InvalidJson(String message, Remedy... remedies) {
    super(Remedy.appendTo(message, List.of(remedies)));
    problem = Problem.of(ProblemCode.INVALID_ARGUMENT, "", message, remedies);
  }

  @Override
  public Problem problem() {
    return problem;
  }
}
