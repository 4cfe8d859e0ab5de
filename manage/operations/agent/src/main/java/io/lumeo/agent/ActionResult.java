package io.lumeo.agent;

import io.lumeo.audit.AuditResult;
import io.lumeo.storage.Outcome;
import io.lumeo.storage.Plan;
import io.lumeo.storage.StorageFailure;
import java.util.List;
import java.util.OptionalLong;

/// The result of one action of a run: a change, a hook, a verification.
public sealed interface ActionResult {

  /// In one sentence.
  String words();

  /// It is as was wanted, or will be without further doing.
  ///
  /// @param reclaimedBytes what a trim gave back; empty for what is none, and when nobody can say
  record Done(Outcome outcome, OptionalLong reclaimedBytes) implements ActionResult {
    /// What is no trim.
    public Done(Outcome outcome) {
      this(outcome, OptionalLong.empty());
    }

    /// What needed no plan.
    static Done unchanged(String reason) {
      return new Done(
          new Outcome("", Outcome.Result.UNCHANGED, List.of(), List.of(reason), List.of()));
    }

    @Override
    public String words() {
      return switch (outcome.result()) {
        case DONE -> joined(outcome.effects(), "done");
        case UNCHANGED -> joined(outcome.effects(), "it was so already");
        case DELAYED -> joined(outcome.pending(), "it will be done later");
        case UNDONE -> joined(outcome.effects(), "it was taken back");
      };
    }

    private static String joined(List<String> parts, String otherwise) {
      return parts.isEmpty() ? otherwise : String.join("; ", parts);
    }
  }

  /// It was only asked what would be done.
  record Would(Plan plan) implements ActionResult {
    @Override
    public String words() {
      return plan.isEmpty()
          ? "nothing would change"
          : "would " + String.join(", ", plan.steps().stream().map(Plan.Step::title).toList());
    }
  }

  /// It was not done: a rule of ours or a guard of the system's forbids it.
  record Refused(String reason) implements ActionResult {
    @Override
    public String words() {
      return reason;
    }
  }

  /// It was not done, and nothing is known to be wrong: it is not possible with such an object.
  record Unsupported(String reason) implements ActionResult {
    @Override
    public String words() {
      return reason;
    }
  }

  /// It could not be done.
  ///
  /// @param uncertain whether some of it may have been done all the same
  record Failed(String reason, boolean uncertain) implements ActionResult {
    @Override
    public String words() {
      return reason;
    }
  }

  /// Whether what was wanted is so now, or would be.
  default boolean isGood() {
    return switch (this) {
      case Done(var outcome, _) -> outcome.result() != Outcome.Result.UNDONE;
      case Would _ -> true;
      case Refused _, Unsupported _, Failed _ -> false;
    };
  }

  /// As it is recorded.
  default AuditResult auditResult() {
    return switch (this) {
      case Done(var outcome, _) ->
          switch (outcome.result()) {
            case DONE, UNCHANGED -> AuditResult.DONE;
            case DELAYED -> AuditResult.PARTIAL;
            case UNDONE -> AuditResult.FAILED;
          };
      case Would _ -> AuditResult.DRY_RUN;
      case Refused _, Unsupported _ -> AuditResult.REFUSED;
      case Failed(_, var uncertain) -> uncertain ? AuditResult.PARTIAL : AuditResult.FAILED;
    };
  }

  /// Of a failure before anything was changed.
  static ActionResult notBegun(StorageFailure failure) {
    return of(failure) instanceof Refused refused
        ? refused
        : new Failed(failure.getMessage(), false);
  }

  /// Of a failure to apply a plan.
  static ActionResult of(StorageFailure failure) {
    var reason = failure.getMessage();
    return switch (failure) {
      case StorageFailure.Refused _,
          StorageFailure.OutOfSpace _,
          StorageFailure.Unsupported _,
          StorageFailure.NotFound _ ->
          new Refused(reason);
      case StorageFailure.Moved _, StorageFailure.Busy _, StorageFailure.Denied _ ->
          new Failed(reason, false);
      case StorageFailure.CommandFailed _,
          StorageFailure.TimedOut _,
          StorageFailure.Unreachable _,
          StorageFailure.Partial _,
          StorageFailure.Cancelled _ ->
          new Failed(reason, true);
    };
  }

  /// Of a programming mistake in a driver: the next look shows what it did.
  static ActionResult unexpected(String system, RuntimeException bug) {
    return new Failed("%s ended unexpectedly: %s".formatted(system, bug), true);
  }
}
