package io.lumeo.rest.operations;

import io.lumeo.agent.ActionResult;
import io.lumeo.agent.runs.RunReport;
import io.lumeo.storage.Plan;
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

  static List<RunView> of(String host, String verb, RunReport report) {
    return report.lines().stream()
        .map(line -> of(host, verb, line.object(), line.result()))
        .toList();
  }

  static RunView of(String host, String verb, String object, ActionResult result) {
    var commands =
        result instanceof ActionResult.Would(var plan)
            ? plan.steps().stream().map(Plan.Step::arguments).toList()
            : List.<List<String>>of();
    return new RunView(host, verb, object, kind(result), result.words(), commands);
  }

  /// For a host that could not be read.
  static RunView failed(String host, String verb, Exception why) {
    return new RunView(host, verb, "", Result.FAILED, String.valueOf(why.getMessage()), List.of());
  }

  private static Result kind(ActionResult result) {
    return switch (result) {
      case ActionResult.Done _ -> Result.DONE;
      case ActionResult.Would _ -> Result.WOULD;
      case ActionResult.Refused _, ActionResult.Unsupported _ -> Result.REFUSED;
      case ActionResult.Failed _ -> Result.FAILED;
    };
  }
}
