package io.lumeo.storage.plan;

import io.lumeo.common.text.Words;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.NotFound;
import java.util.List;

/// The ordered steps that would make a change, computed before anything is done.
///
/// @param id unique, and sorts by time
/// @param pool the uuid of the pool (a volume group for LVM) whose sequence the plan holds for
/// @param sequence the pool's sequence when the plan was made
/// @param preconditions the facts that are rechecked before the first step, in words
/// @param expected what will be different afterwards, in words with figures
/// @param notes what a person should know: rounding, what cannot be undone, when it takes effect
/// @param warnings risks that a guard found without refusing the change
public record Plan(
    String id,
    String system,
    Change change,
    String pool,
    long sequence,
    List<String> preconditions,
    List<Step> steps,
    List<String> expected,
    List<String> notes,
    List<String> warnings) {

  /// A plan without warnings, as a driver builds it.
  public Plan(
      String id,
      String system,
      Change change,
      String pool,
      long sequence,
      List<String> preconditions,
      List<Step> steps,
      List<String> expected,
      List<String> notes) {
    this(id, system, change, pool, sequence, preconditions, steps, expected, notes, List.of());
  }

  /// One step.
  ///
  /// @param title what it does, for people
  /// @param arguments the exact argument vector; empty when the step is not a command
  /// @param undo the argument vector that takes it back; empty when nothing does
  public record Step(String title, List<String> arguments, List<String> undo) {}

  /// True if there is nothing to do.
  public boolean isEmpty() {
    return steps.isEmpty();
  }

  /// Refuses a plan that another system made, or whose id is malformed.
  public void checkMadeBy(String name) throws NotFound {
    if (!system.equals(name) || !PlanId.isOne(id)) {
      throw new NotFound("the plan %s is none of %s's".formatted(Words.printable(id), name));
    }
  }

  /// Refuses to apply this plan if planning again gave other steps or preconditions.
  public void checkSameAs(Plan again) throws StorageFailure.Moved {
    if (!pool.equals(again.pool)
        || !steps.equals(again.steps)
        || !preconditions.equals(again.preconditions)) {
      throw new StorageFailure.Moved(
          "the pool has changed, and the plan would be another now; plan again");
    }
  }
}
