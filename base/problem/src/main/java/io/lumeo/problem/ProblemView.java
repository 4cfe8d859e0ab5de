package io.lumeo.problem;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A [Problem] in the JSON of the CLI and the REST APIs: its fields and its rendered English text.
public record ProblemView(
    ProblemCode code,
    Severity severity,
    String subject,
    Map<String, String> arguments,
    String title,
    String detail,
    List<RemedyStep> remedies) {

  /// A [Remedy] with its rendered text.
  ///
  /// @param text the whole instruction, including the command
  /// @param command the command line alone; empty if there is none
  public record RemedyStep(
      Remedy.Kind kind,
      RemedyAction action,
      Map<String, String> arguments,
      String text,
      String command) {
    public static RemedyStep of(Remedy remedy) {
      return new RemedyStep(
          remedy.kind(), remedy.action(), remedy.arguments(), remedy.text(), remedy.command());
    }
  }

  public static ProblemView of(Problem problem) {
    return new ProblemView(
        problem.code(),
        problem.severity(),
        problem.subject(),
        problem.arguments(),
        problem.title(),
        problem.detail(),
        problem.remedies().stream().map(RemedyStep::of).toList());
  }

  /// A one-line summary, identical to [Problem#message].
  public String message() {
    return Stream.concat(
            Stream.of(detail.isEmpty() ? title : detail), remedies.stream().map(RemedyStep::text))
        .collect(Collectors.joining("; "));
  }
}
