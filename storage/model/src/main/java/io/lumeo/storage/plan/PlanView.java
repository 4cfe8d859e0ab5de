package io.lumeo.storage.plan;

import io.lumeo.common.json.Records;
import io.lumeo.storage.Inventory;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The JSON form of a plan.
///
/// @param host the system it is for
/// @param change which kind of change: `extend-volume`
/// @param pool the uuid of the pool whose sequence it holds for
/// @param dryRun whether it was only asked for
/// @param begunAt when it was begun; null for one that was not
/// @param stepsDone how many steps are known to be complete
/// @param loss what it takes away, as [DataLoss] says it; null when that is nothing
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
    @Nullable String loss) {

  /// Of a plan that is only shown.
  ///
  /// @param inventory of the system it is for
  public static PlanView of(Plan plan, Inventory inventory) {
    return of(plan, true, null, 0, DataLoss.of(plan.change(), inventory).orElse(null));
  }

  /// The same where no inventory is at hand to say what it takes away.
  public static PlanView of(Plan plan) {
    return of(plan, true, null, 0, null);
  }

  /// Of a plan that was begun.
  public static PlanView of(UnfinishedPlan half) {
    return of(half.plan(), false, half.begunAt(), half.stepsDone(), null);
  }

  /// The same of one that was applied, to its last step.
  public PlanView appliedAt(Instant begun) {
    return Records.with(this, Map.of("dryRun", false, "begunAt", begun, "stepsDone", steps.size()));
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
