package io.lumeo.storage.plan;

import io.lumeo.problem.Message;
import io.lumeo.storage.Inventory;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The JSON form of a plan.
///
/// @param host the target system
/// @param change the kind of change: `extend-volume`
/// @param pool the UUID of the pool that `sequence` refers to
/// @param dryRun whether the plan is only a preview
/// @param begunAt the start time; null if it has not started
/// @param stepsDone the number of steps known to be complete
/// @param loss the [DataLossWarning] text; null if nothing is lost
@RecordBuilder
public record PlanView(
    String id,
    String host,
    String change,
    String pool,
    long sequence,
    boolean dryRun,
    @Nullable Instant begunAt,
    int stepsDone,
    List<String> preconditions,
    List<Plan.Step> steps,
    List<String> expected,
    List<String> notes,
    List<String> warnings,
    @Nullable String loss)
    implements PlanViewRecordBuilder.With {

  /// The view of a dry run.
  ///
  /// @param inventory the target system's inventory
  public static PlanView of(Plan plan, Inventory inventory) {
    return of(
        plan,
        true,
        null,
        0,
        DataLossWarning.of(plan.change(), inventory).map(Message::text).orElse(null));
  }

  /// The view of a dry run without a data loss warning, if no inventory is available.
  public static PlanView of(Plan plan) {
    return of(plan, true, null, 0, null);
  }

  /// The view of an unfinished plan.
  public static PlanView of(UnfinishedPlan unfinished) {
    return of(unfinished.plan(), false, unfinished.begunAt(), unfinished.stepsDone(), null);
  }

  /// A copy that shows the plan as fully applied.
  public PlanView appliedAt(Instant begun) {
    return with().dryRun(false).begunAt(begun).stepsDone(steps.size()).build();
  }

  private static PlanView of(
      Plan plan, boolean dryRun, @Nullable Instant begunAt, int stepsDone, @Nullable String loss) {
    return new PlanView(
        plan.id(),
        plan.system(),
        plan.change().kind(),
        plan.pool(),
        plan.sequence(),
        dryRun,
        begunAt,
        stepsDone,
        plan.preconditions(),
        plan.steps(),
        plan.expected(),
        plan.notes(),
        plan.warnings(),
        loss);
  }
}
