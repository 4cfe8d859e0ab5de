package io.lumeo.rest;

import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.ProblemSource;
import io.lumeo.service.client.ErrorResponse;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.io.InterruptedIOException;

/// An HTTP-level refusal of a request, before storage is touched.
public final class HttpProblem extends IOException implements ProblemSource {
  private static final long serialVersionUID = 1;

  private final transient Problem problem;
  private final String header;
  private final String value;

  HttpProblem(ProblemCode code, String detail) {
    this(code, detail, "", "");
  }

  /// A header that the answer is to have besides.
  HttpProblem(ProblemCode code, String detail, String header, String value) {
    this(Problem.of(code, "", detail), header, value);
  }

  HttpProblem(Problem problem) {
    this(problem, "", "");
  }

  private HttpProblem(Problem problem, String header, String value) {
    super(problem.message());
    this.problem = problem;
    this.header = header;
    this.value = value;
  }

  @Override
  public Problem problem() {
    return problem;
  }

  Answer answer() {
    var answer = Answer.of(ErrorResponse.of(problem));
    return header.isEmpty() ? answer : answer.with(header, value);
  }

  /// What a resource throws for a failure of a system: the same status on every system.
  public static IOException of(StorageFailure failure) {

    // Tasks tell a stop from a failure by this type.
    return failure instanceof StorageFailure.Cancelled
        ? new InterruptedIOException(failure.getMessage())
        : new HttpProblem(failure.problem());
  }
}
