package io.lumeo.service;

import io.lumeo.agent.runs.JobRunReport;
import io.lumeo.block.StorageException;
import io.lumeo.changes.JobActionResult;
import io.lumeo.problem.Message;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.plan.Plan;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The result of one operation on a host.
///
/// @param verb the audit verb, where a request has several; otherwise empty
/// @param commands the argument vectors of a [Status#PLANNED] operation
/// @param cause of a failure, if its kind matters
public record OperationResult(
    String host,
    String verb,
    String object,
    Status status,
    Message description,
    List<List<String>> commands,
    @Nullable StorageException cause) {
  /// How an operation ended.
  public enum Status {
    DONE,
    /// A dry run with a plan, which has no commands if nothing would change.
    PLANNED,
    /// A dry run of work that has no plan. The message is an imperative.
    DRY_RUN,
    /// A dry run of a copy that the target already has.
    UP_TO_DATE,
    REFUSED,
    /// The object does not support the operation.
    SKIPPED,
    FAILED
  }

  public OperationResult(String host, String object, Status status, String message) {
    this(host, object, status, Message.verbatim(message));
  }

  public OperationResult(String host, String object, Status status, Message description) {
    this(host, "", object, status, description, List.of(), null);
  }

  /// Returns the English text of the description.
  public String message() {
    return description.text();
  }

  public static List<OperationResult> of(String host, JobRunReport report) {
    return report.lines().stream().map(line -> of(host, line.object(), line.result())).toList();
  }

  public static OperationResult of(String host, String object, JobActionResult result) {
    var status =
        switch (result) {
          case JobActionResult.Done _ -> Status.DONE;
          case JobActionResult.DryRun _ -> Status.PLANNED;
          case JobActionResult.Refused _ -> Status.REFUSED;
          case JobActionResult.Unsupported _ -> Status.SKIPPED;
          case JobActionResult.Failed _ -> Status.FAILED;
        };
    var commands =
        result instanceof JobActionResult.DryRun(var plan)
            ? plan.steps().stream().map(Plan.Step::arguments).toList()
            : List.<List<String>>of();
    var cause = result instanceof JobActionResult.Failed failed ? failed.cause() : null;
    return new OperationResult(host, "", object, status, result.description(), commands, cause);
  }

  public static OperationResult done(String host, String object, String message) {
    return new OperationResult(host, object, Status.DONE, message);
  }

  public static OperationResult dryRun(String host, String object, String message) {
    return new OperationResult(host, object, Status.DRY_RUN, message);
  }

  /// Returns a copy whose failure suggests commands with these options, unless they have their own.
  public OperationResult withCommandOptions(List<String> options) {
    if (cause == null || !message().equals(cause.getMessage())) {
      return this;
    }
    var remedies =
        cause.problem().remedies().stream().map(one -> one.withDefaultOptions(options)).toList();
    var text = Message.verbatim(Remedy.appendTo(cause.problem().detail(), remedies));
    return new OperationResult(host, verb, object, status, text, commands, cause);
  }

  public OperationResult withVerb(String auditVerb) {
    return new OperationResult(host, auditVerb, object, status, description, commands, cause);
  }
}
