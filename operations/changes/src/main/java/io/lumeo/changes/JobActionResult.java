package io.lumeo.changes;

import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.problem.Message;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// The result of one action of a run: a change, a hook, a verification.
public sealed interface JobActionResult {

  /// The result in one sentence.
  String message();

  /// Returns the [#message] with its template, where it has one.
  default Message description() {
    return Message.verbatim(message());
  }

  /// The action succeeded, or will complete by itself.
  ///
  /// @param reclaimedBytes what a trim freed; empty for other actions, or if unknown
  record Done(PlanOutcome outcome, OptionalLong reclaimedBytes) implements JobActionResult {
    /// The result of anything but a trim.
    public Done(PlanOutcome outcome) {
      this(outcome, OptionalLong.empty());
    }

    /// The result of an action that needed no plan.
    public Done(PlanOutcome.Result result, String message) {
      this(new PlanOutcome("", result, List.of(), List.of(message), List.of()));
    }

    @Override
    public String message() {
      return switch (outcome.result()) {
        case DONE -> joined(outcome.effects(), "done");
        case UNCHANGED -> joined(outcome.effects(), "no change was needed");
        case DELAYED -> joined(outcome.pending(), "it will be done later");
        case UNDONE -> joined(outcome.effects(), "the plan was rolled back");
      };
    }

    private static String joined(List<String> parts, String otherwise) {
      return parts.isEmpty() ? otherwise : String.join("; ", parts);
    }
  }

  /// The result of a dry run.
  record DryRun(Plan plan) implements JobActionResult {
    @Override
    public String message() {
      return description().text();
    }

    @Override
    public Message description() {
      var titles = plan.steps().stream().map(Plan.Step::title).map(plan::message).toList();
      return plan.isEmpty()
          ? Message.of("nothing would change")
          : Message.of("would %s", Message.join(Message.of(", "), titles));
    }
  }

  /// Not done: a Lumeo rule or a guard of the system forbids it.
  record Refused(Message description) implements JobActionResult {
    /// A refusal without a translation.
    public Refused(String message) {
      this(Message.verbatim(message));
    }

    @Override
    public String message() {
      return description.text();
    }
  }

  /// Not done because the object does not support it; not an error.
  record Unsupported(String message) implements JobActionResult {}

  /// It could not be done.
  ///
  /// @param uncertain whether some of it may have been done all the same
  /// @param cause where callers must tell kinds of failure apart, such as damage from an
  ///   interruption; else null
  record Failed(String message, boolean uncertain, @Nullable StorageException cause)
      implements JobActionResult {
    /// A failure of no particular kind.
    public Failed(String message, boolean uncertain) {
      this(message, uncertain, null);
    }

    /// A failure that has changed nothing, and keeps its kind.
    public Failed(StorageException cause) {
      this(cause.getMessage(), false, cause);
    }
  }

  /// Whether it succeeded, or would in a dry run.
  default boolean isSuccess() {
    return switch (this) {
      case Done(var outcome, _) -> outcome.result() != PlanOutcome.Result.UNDONE;
      case DryRun _ -> true;
      case Refused _, Unsupported _, Failed _ -> false;
    };
  }

  /// The result for the audit log.
  default AuditResult auditResult() {
    return switch (this) {
      case Done(var outcome, _) ->
          switch (outcome.result()) {
            case DONE, UNCHANGED -> AuditResult.DONE;
            case DELAYED -> AuditResult.PARTIAL;
            case UNDONE -> AuditResult.FAILED;
          };
      case DryRun _ -> AuditResult.DRY_RUN;
      case Refused _, Unsupported _ -> AuditResult.REFUSED;
      case Failed(_, var uncertain, _) -> uncertain ? AuditResult.PARTIAL : AuditResult.FAILED;
    };
  }

  /// The result of a failure before anything was changed.
  static JobActionResult notStarted(StorageException failure) {
    return of(failure) instanceof Refused refused
        ? refused
        : new Failed(failure.getMessage(), false);
  }

  /// The result of a failure to apply a plan.
  static JobActionResult of(StorageException failure) {
    var reason = failure.getMessage();
    return switch (failure) {
      case StorageException.Refused _,
          StorageException.OutOfSpace _,
          StorageException.Unsupported _,
          StorageException.NotFound _ ->
          new Refused(
              failure.reason().text().equals(reason) ? failure.reason() : Message.verbatim(reason));
      case StorageException.StalePlan _, StorageException.Busy _, StorageException.Denied _ ->
          new Failed(reason, false);
      case StorageException.CommandFailed _,
          StorageException.TimedOut _,
          StorageException.Unavailable _,
          StorageException.PartiallyApplied _,
          StorageException.Cancelled _ ->
          new Failed(reason, true);
    };
  }
}
