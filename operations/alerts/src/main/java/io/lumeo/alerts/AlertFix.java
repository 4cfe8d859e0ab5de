package io.lumeo.alerts;

import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.health.ChangeRemedyConverter;
import io.lumeo.storage.plan.Change;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// An automated fix for an alert: a planned change or a policy run.
///
/// @param command the equivalent shell command
/// @param change null for [Action#RUN]
/// @param policy the id of the policy to run; null for all other actions
public record AlertFix(
    Action action, String command, @Nullable Change change, @Nullable String policy) {
  private static final Set<ProblemCode> FIXED_BY_A_RUN =
      Set.of(ProblemCode.POLICY_OVERDUE, ProblemCode.SNAPSHOT_RUN_FAILED);

  /// The kind of fix, used as its button label.
  public enum Action {
    /// A volume, with its file system.
    GROW,
    /// A pool, or the store of a snapshot.
    EXTEND,
    TRIM,
    DELETE,
    /// A policy.
    RUN,
    /// Any other change: a setting, a repair, maintenance.
    FIX
  }

  /// The remedies of an alert, the best first. None once its condition has ended.
  ///
  /// @param options by which a command finds the configuration; those of changes have them already
  public static List<AlertFix> of(Alert alert, List<String> options) {
    var remedies = new ArrayList<AlertFix>();
    for (var advice : alert.remedies()) {
      var change = ChangeRemedyConverter.toChange(advice);
      if (change != null) {
        remedies.add(new AlertFix(action(change), advice.text(), change, null));
      }
    }
    var policy = alert.labels().get("policy");
    if (policy != null
        && FIXED_BY_A_RUN.contains(alert.problem().code())
        && alert.phase() != Alert.Phase.RESOLVED
        && alert.fallingSince() == null) {

      remedies.add(
          new AlertFix(
              Action.RUN,
              RemedyAction.RUN_POLICY.of(policy).withOptions(options).command(),
              null,
              policy));
    }
    return List.copyOf(remedies);
  }

  /// An id that depends on the target and size, so that only the displayed fix can be applied.
  public String id() {
    return Alert.fingerprint(command + change, Map.of());
  }

  /// The uuid of the volume that is trimmed or deleted; null for other actions.
  public @Nullable String volume() {
    return switch (change) {
      case Change.Trim trim -> trim.volume();
      case Change.Trash trash -> trash.volume();
      case Change.Purge purge -> purge.volume();
      case Change.Delete delete -> delete.volume();
      case null, default -> null;
    };
  }

  /// The size after the fix; null if the fix changes no size.
  public @Nullable Long sizeBytes() {
    return switch (change) {
      case Change.ExtendVolume to -> Long.valueOf(to.sizeBytes());
      case Change.ExtendPoolData to -> Long.valueOf(to.sizeBytes());
      case Change.ExtendPoolMetadata to -> Long.valueOf(to.sizeBytes());
      case Change.ExtendSnapshotStore to -> Long.valueOf(to.sizeBytes());
      case null, default -> null;
    };
  }

  private static Action action(Change change) {
    return switch (change) {
      case Change.ExtendVolume _, Change.GrowFileSystem _ -> Action.GROW;
      case Change.ExtendPoolData _,
          Change.ExtendPoolMetadata _,
          Change.ExtendSnapshotStore _,
          Change.AddDevices _ ->
          Action.EXTEND;
      case Change.Trim _ -> Action.TRIM;
      case Change.Trash _, Change.Purge _, Change.Delete _ -> Action.DELETE;
      default -> Action.FIX;
    };
  }
}
