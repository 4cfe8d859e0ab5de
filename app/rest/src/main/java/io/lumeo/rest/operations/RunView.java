package io.lumeo.rest.operations;

import io.lumeo.service.OperationResult;
import java.util.List;

/// The result of one operation.
///
/// @param host the name of the system
/// @param verb what was to be done: `snapshot.create`
/// @param commands what would be run, each as an argument vector; empty for what was done
public record RunView(
    String host,
    String verb,
    String object,
    Result result,
    String reason,
    List<List<String>> commands) {

  /// How it went.
  public enum Result {
    DONE,
    /// It was only asked.
    WOULD,
    REFUSED,
    FAILED
  }

  /// @param verb used unless the result has its own
  static RunView of(String verb, OperationResult done) {
    var result =
        switch (done.status()) {
          case DONE -> Result.DONE;
          case PLANNED, WOULD, UP_TO_DATE -> Result.WOULD;
          case REFUSED, SKIPPED -> Result.REFUSED;
          case FAILED -> Result.FAILED;
        };
    return new RunView(
        done.host(),
        done.verb().isEmpty() ? verb : done.verb(),
        done.object(),
        result,
        done.message(),
        done.commands());
  }

  static List<RunView> ofPolicy(List<OperationResult> results) {
    return results.stream().map(result -> of("policy.run", result)).toList();
  }
}
