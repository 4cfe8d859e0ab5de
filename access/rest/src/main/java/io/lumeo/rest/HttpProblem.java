package io.lumeo.rest;

import java.io.IOException;

/// An HTTP-level refusal of a request, before storage is touched.
final class HttpProblem extends IOException {
  private static final long serialVersionUID = 1;

  private final Problem.Kind kind;
  private final String header;
  private final String value;

  HttpProblem(Problem.Kind kind, String detail) {
    this(kind, detail, "", "");
  }

  /// A header that the answer is to have besides.
  HttpProblem(Problem.Kind kind, String detail, String header, String value) {
    super(detail);
    this.kind = kind;
    this.header = header;
    this.value = value;
  }

  Problem problem() {
    return Problem.of(kind, String.valueOf(getMessage()));
  }

  Answer answer() {
    var answer = Answer.of(problem());
    return header.isEmpty() ? answer : answer.with(header, value);
  }
}
