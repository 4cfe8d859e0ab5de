package io.lumeo.http;

import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.ProblemDescribingException;
import java.io.IOException;

/// A failure of a request, which is sent as an [ErrorResponse].
public sealed class HttpProblemException extends IOException implements ProblemDescribingException
    permits HttpRequestBody.TruncatedException {
  private static final long serialVersionUID = 1;

  private final transient Problem problem;
  private final String header;
  private final String value;

  public HttpProblemException(ProblemCode code, String detail) {
    this(code, detail, "", "");
  }

  /// Creates a failure whose response has an additional header.
  public HttpProblemException(ProblemCode code, String detail, String header, String value) {
    this(Problem.of(code, "", detail), header, value);
  }

  private HttpProblemException(Problem problem, String header, String value) {
    super(problem.message());
    this.problem = problem;
    this.header = header;
    this.value = value;
  }

  @Override
  public Problem problem() {
    return problem;
  }

  ApiResponse toResponse() {
    var response = ApiResponse.of(ErrorResponse.of(problem));
    return header.isEmpty() ? response : response.withHeader(header, value);
  }
}
