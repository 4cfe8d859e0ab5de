package io.lumeo.storage.plan;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.PartiallyApplied;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.plan.PlanJournalEntry.StepState;
import io.lumeo.storage.plan.PlanOutcome.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Executes one plan: journals each step before it starts, and verifies it against the system
/// afterwards.
///
/// **If a step fails** with a known result, the earlier steps are undone if all can be; otherwise
/// the plan stays unfinished, to be finished later. **If the result is unknown**, as after a
/// timeout, execution stops and the plan stays unfinished.
///
/// @param <S> the driver's step type
public final class PlanExecutor<S> {
  private final PlanStepRunner<S> runner;
  private final PlanJournal<S> journal;
  private final ProgressMonitor progress;
  private PlanJournalEntry<S> entry;

  /// Creates an executor for a new or interrupted plan.
  ///
  /// @param runner a runner whose state was read under the pool's lock
  public PlanExecutor(
      PlanStepRunner<S> runner,
      PlanJournal<S> journal,
      ProgressMonitor progress,
      PlanJournalEntry<S> entry) {
    this.runner = runner;
    this.journal = journal;
    this.progress = progress;
    this.entry = entry;
  }

  /// Runs a new plan.
  ///
  /// @throws PartiallyApplied if a step fails after an irreversible one
  /// @throws StorageException if a step fails, the plan is cancelled or the journal cannot be
  ///   written
  public PlanOutcome run() throws StorageException {
    journal.write(entry);
    try {
      return runRemainingSteps();
    } catch (StepFailedException failed) {
      throw handleFailure(failed.failure());
    }
  }

  /// Resumes an interrupted plan. If any step took effect, the rest run; if none did, the plan is
  /// dropped, as it may no longer be wanted. A volume rollback that has not taken effect is never
  /// applied late, because it would lose newer writes.
  ///
  /// @throws StorageException if the plan can be neither finished nor undone
  public PlanOutcome resume() throws StorageException {
    reconcile();
    if (entry.stepsDone() < stepCount() && runner.isObsolete()) {
      return end(Result.UNDONE, "its target no longer exists");
    }
    if (!hasTakenEffect()) {
      undoPartialSteps();
      return end(Result.UNDONE, "no step had been applied");
    }
    if (wouldOverwriteNewerData()) {
      rollBack(appliedSteps());
      return end(
          Result.UNDONE,
          "the plan was rolled back because it would overwrite newer data; plan it again");
    }
    try {
      return runRemainingSteps();
    } catch (StepFailedException failed) {
      var failure = handleFailure(failed.failure());
      if (entry.hasEnded()) {
        return outcome(Result.UNDONE, List.of(failure.getMessage()));
      }
      throw failure;
    }
  }

  /// Undoes an interrupted plan: all of it, or nothing if one step cannot be undone.
  ///
  /// @throws Refused if a step is irreversible
  /// @throws StorageException if undoing a step fails
  public PlanOutcome undo() throws StorageException {
    reconcile();
    var applied = appliedSteps();
    for (int i = 0; i < stepCount(); i++) {
      // The progress of a begun repeatable step cannot be observed.
      boolean begun = hasState(i, StepState.BEGUN) && runner.isRerunOnResume(step(i));
      if ((applied.contains(i) || (begun && !runner.needsNoUndo(step(i))))
          && !runner.isReversible(step(i))) {
        throw new Refused(
            "%s cannot be rolled back: step '%s' is irreversible; finish the plan instead"
                .formatted(planLabel(), title(i)));
      }
    }
    rollBack(applied);
    return end(
        Result.UNDONE, applied.isEmpty() ? "no step had been applied" : "the plan was rolled back");
  }

  /// Checks the system for the result of interrupted steps. After the commit point of a rollback,
  /// an administrator may have done the next steps by hand to get the volume back.
  private void reconcile() throws StorageException {
    runner.refresh();
    for (int i = 0; i < stepCount(); i++) {
      boolean followsCommit =
          i > 0
              && hasState(i - 1, StepState.DONE)
              && !hasState(i, StepState.DONE)
              && isRollback()
              && !wouldOverwriteNewerData();
      if ((hasState(i, StepState.BEGUN) || followsCommit) && runner.isDone(step(i))) {
        recordState(i, StepState.DONE);
      }
    }
  }

  private boolean hasTakenEffect() {
    for (int i = 0; i < stepCount(); i++) {
      boolean begun = hasState(i, StepState.BEGUN) && runner.mustComplete(step(i));
      if (!runner.needsNoUndo(step(i)) && (hasState(i, StepState.DONE) || begun)) {
        return true;
      }
    }
    return false;
  }

  /// Whether a rollback is still pending, so that all steps so far can be undone. Its safety
  /// snapshot is as old as the plan, and lacks later writes.
  private boolean wouldOverwriteNewerData() {
    return isRollback() && appliedSteps().stream().allMatch(i -> runner.isReversible(step(i)));
  }

  private boolean isRollback() {
    return entry.draft().plan().change() instanceof Change.RollBack;
  }

  private void undoPartialSteps() throws StorageException {
    for (int i = 0; i < stepCount(); i++) {
      if (hasState(i, StepState.BEGUN) && runner.hasVisibleEffect(step(i))) {
        rollBack(i);
      }
    }
  }

  private PlanOutcome runRemainingSteps() throws StorageException, StepFailedException {
    for (int i = 0; i < stepCount(); i++) {
      if (!hasState(i, StepState.DONE)) {
        run(i);
      }
    }
    var damage = runner.checkForDamage();
    if (damage.isPresent()) {
      entry = entry.withEnding("failed: " + damage.get());
      journal.write(entry);
      throw new CommandFailed(damage.get());
    }
    progress.report("done", stepCount(), stepCount());
    return end(runner.pending().isEmpty() ? Result.DONE : Result.DELAYED, "done");
  }

  private void run(int index) throws StorageException, StepFailedException {
    progress.report(title(index), index, stepCount());
    if (progress.isCancelled()) {
      throw new StepFailedException(
          new Cancelled("%s was stopped before it could %s".formatted(planLabel(), title(index))));
    }
    var blocker = runner.blockingReason(step(index));
    if (blocker.isPresent()) {
      throw new StepFailedException(
          new Refused(
              "could not %s: %s; check %s, then plan again"
                  .formatted(title(index), blocker.get(), entry.draft().plan().system())));
    }
    recordState(index, StepState.BEGUN);
    runner.run(step(index), progress);
    recordState(index, StepState.DONE);
  }

  // --- after a failure

  /// Undoes the plan or leaves it unfinished, and returns the failure to throw.
  private StorageException handleFailure(StorageException failure) throws StorageException {
    runner.refresh();
    var applied = appliedSteps();
    if (applied.stream().anyMatch(i -> !runner.isReversible(step(i)))) {
      if (failure instanceof Cancelled) {
        return new Cancelled(
            failure.getMessage()
                + "; the completed steps cannot be rolled back, so finish the plan");
      }
      return new PartiallyApplied(
          ("%s is partially applied: %s; the completed steps are kept, and the plan can be"
                  + " finished")
              .formatted(planLabel(), failure.getMessage()),
          failure);
    }
    rollBack(applied);
    entry = entry.withEnding("rolled back: " + failure.getMessage());
    journal.write(entry);
    return failure;
  }

  /// The steps with a visible effect, including the failed one.
  private List<Integer> appliedSteps() {
    var steps = new ArrayList<Integer>();
    for (int i = 0; i < stepCount(); i++) {
      boolean begun = hasState(i, StepState.BEGUN) && runner.hasVisibleEffect(step(i));
      if (!runner.needsNoUndo(step(i)) && (hasState(i, StepState.DONE) || begun)) {
        steps.add(i);
      }
    }
    return steps;
  }

  private void rollBack(List<Integer> steps) throws StorageException {
    for (int i : steps.reversed()) {
      progress.report("roll back: " + title(i), 0, 0);
      rollBack(i);
    }
  }

  private void rollBack(int index) throws StorageException {
    runner.refresh();
    if (runner.hasVisibleEffect(step(index))) {
      runner.rollBack(step(index));
    }
    recordState(index, StepState.UNDONE);
  }

  // --- completion

  private PlanOutcome end(Result result, String description) throws CommandFailed {
    entry = entry.withEnding(result + ": " + description);
    journal.write(entry);
    if (result == Result.UNDONE) {
      return outcome(result, List.of(description));
    }
    var effects = new ArrayList<>(entry.draft().plan().expected());
    effects.addAll(runner.effects());
    return outcome(result, effects);
  }

  private PlanOutcome outcome(Result result, List<String> effects) {
    var volumes = new TreeSet<>(entry.draft().volumes());
    volumes.addAll(runner.createdVolumes());
    return new PlanOutcome(
        entry.id(),
        result,
        List.copyOf(volumes),
        effects,
        runner.pending(),
        backup(),
        runner.difference());
  }

  private @Nullable String backup() {
    for (int i = 0; i < stepCount(); i++) {
      var file = runner.backup(step(i));
      if (file.isPresent() && hasState(i, StepState.DONE)) {
        return file.get();
      }
    }
    return null;
  }

  // --- journaling

  private void recordState(int step, StepState state) throws CommandFailed {
    entry = entry.withState(step, state);
    journal.write(entry);
  }

  private boolean hasState(int step, StepState state) {
    return entry.states().get(step) == state;
  }

  private int stepCount() {
    return entry.states().size();
  }

  private S step(int index) {
    return entry.draft().steps().get(index);
  }

  private String title(int index) {
    return entry.draft().plan().steps().get(index).title();
  }

  private String planLabel() {
    return "plan " + entry.id();
  }
}
