package io.lumeo.rest.operations;

import io.lumeo.problem.Message;
import io.lumeo.service.OperationResult;
import java.util.List;

/// The result of one operation.
///
/// @param host the system's name
/// @param verb the audit verb, such as `snapshot.create`
/// @param commands the argument vectors of a dry run; otherwise empty
/// @param message the reason with its template, for translation
public record OperationResultView(
    String host,
    String verb,
    String object,
    Result result,
    String reason,
    List<List<String>> commands,
    Message message) {

  /// The outcome of an operation.
  public enum Result {
    DONE,
    /// The operation was only planned.
    DRY_RUN,
    REFUSED,
    FAILED
  }

  /// @param verb used unless the result has its own
  static OperationResultView of(String verb, OperationResult done) {
    var result =
        switch (done.status()) {
          case DONE -> Result.DONE;
          case PLANNED, DRY_RUN, UP_TO_DATE -> Result.DRY_RUN;
          case REFUSED, SKIPPED -> Result.REFUSED;
          case FAILED -> Result.FAILED;
        };
    return new OperationResultView(
        done.host(),
        done.verb().isEmpty() ? verb : done.verb(),
        done.object(),
        result,
        done.message(),
        done.commands(),
        done.description());
  }

  static List<OperationResultView> ofPolicy(List<OperationResult> results) {
    return results.stream().map(result -> of("policy.run", result)).toList();
  }
}
