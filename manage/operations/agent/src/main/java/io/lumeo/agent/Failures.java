package io.lumeo.agent;

import io.lumeo.audit.AuditResult;
import io.lumeo.storage.StorageFailure;

/// What a system's failure means for whoever wanted the change.
public final class Failures {
  private Failures() {}

  /// A failure to plan: nothing was changed.
  public static ActionResult beforeTheChange(StorageFailure failure) {
    return isRefusal(failure)
        ? new ActionResult.Refused(words(failure))
        : new ActionResult.Failed(words(failure), false);
  }

  /// A failure to apply a plan.
  static ActionResult duringTheChange(StorageFailure failure) {
    return isRefusal(failure)
        ? new ActionResult.Refused(words(failure))
        : new ActionResult.Failed(words(failure), isUncertain(failure));
  }

  /// A programming mistake in a driver: the next look shows what it did.
  static ActionResult unexpected(String system, RuntimeException bug) {
    return new ActionResult.Failed("%s ended unexpectedly: %s".formatted(system, bug), true);
  }

  /// What it says: every failure says something.
  public static String words(Exception failure) {
    return String.valueOf(failure.getMessage());
  }

  private static boolean isRefusal(StorageFailure failure) {
    return switch (failure) {
      case StorageFailure.Refused _,
          StorageFailure.OutOfSpace _,
          StorageFailure.Unsupported _,
          StorageFailure.NotFound _ ->
          true;
      case StorageFailure.Moved _,
          StorageFailure.Busy _,
          StorageFailure.Denied _,
          StorageFailure.CommandFailed _,
          StorageFailure.TimedOut _,
          StorageFailure.Unreachable _,
          StorageFailure.Partial _,
          StorageFailure.Cancelled _ ->
          false;
    };
  }

  /// Whether something may have changed all the same.
  private static boolean isUncertain(StorageFailure failure) {
    return switch (failure) {
      case StorageFailure.CommandFailed _,
          StorageFailure.TimedOut _,
          StorageFailure.Unreachable _,
          StorageFailure.Partial _,
          StorageFailure.Cancelled _ ->
          true;
      case StorageFailure.Moved _,
          StorageFailure.Busy _,
          StorageFailure.Denied _,
          StorageFailure.Refused _,
          StorageFailure.OutOfSpace _,
          StorageFailure.Unsupported _,
          StorageFailure.NotFound _ ->
          false;
    };
  }

  /// As it is recorded.
  public static AuditResult result(ActionResult upshot) {
    return switch (upshot) {
      case ActionResult.Done(var outcome, _) ->
          switch (outcome.result()) {
            case DONE, UNCHANGED -> AuditResult.DONE;
            case DELAYED -> AuditResult.PARTIAL;
            case UNDONE -> AuditResult.FAILED;
          };
      case ActionResult.Would _ -> AuditResult.DRY_RUN;
      case ActionResult.Refused _, ActionResult.Unsupported _ -> AuditResult.REFUSED;
      case ActionResult.Failed(_, var uncertain) ->
          uncertain ? AuditResult.PARTIAL : AuditResult.FAILED;
    };
  }
}
