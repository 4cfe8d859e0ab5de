package io.lumeo.storage.plan;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Cancelled;
import io.lumeo.storage.StorageFailure.CommandFailed;
import io.lumeo.storage.StorageFailure.Partial;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.plan.Outcome.Result;
import io.lumeo.storage.plan.PlanEntry.State;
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
public final class PlanExecution<S> {
  private final StepRunner<S> system;
  private final PlanJournal<S> journal;
  private final ProgressMonitor progress;
  private PlanEntry<S> entry;

  /// Creates an executor for a new or interrupted plan.
  ///
  /// @param system a runner whose state was read under the pool's lock
  public PlanExecution(
      StepRunner<S> system, PlanJournal<S> journal, ProgressMonitor progress, PlanEntry<S> entry) {
    this.system = system;
    this.journal = journal;
    this.progress = progress;
    this.entry = entry;
  }

  /// Runs a new plan.
  ///
  /// @throws Partial if a step fails after an irreversible one
  /// @throws StorageFailure if a step fails, the plan is cancelled or the journal cannot be written
  public Outcome run() throws StorageFailure {
    journal.write(entry);
    try {
      return runWhatIsLeft();
    } catch (StepFailed failed) {
      throw afterFailure(failed.failure());
    }
  }

  /// Resumes an interrupted plan. If any step took effect, the rest run; if none did, the plan is
  /// dropped, as it may no longer be wanted. A volume rollback that has not taken effect is never
  /// applied late, because it would lose newer writes.
  ///
  /// @throws StorageFailure if the plan can be neither finished nor undone
  public Outcome finish() throws StorageFailure {
    recognize();
    if (entry.stepsDone() < stepCount() && system.isMoot()) {
      return end(Result.UNDONE, "its target no longer exists");
    }
    if (!hasTakenEffect()) {
      removeWhatIsHalfMade();
      return end(Result.UNDONE, "no step had been applied");
    }
    if (wouldOverwriteWhatIsNewer()) {
      takeBack(effective());
      return end(
          Result.UNDONE,
          "the plan was rolled back because it would overwrite newer data; plan it again");
    }
    try {
      return runWhatIsLeft();
    } catch (StepFailed failed) {
      var failure = afterFailure(failed.failure());
      if (entry.hasEnded()) {
        return outcome(Result.UNDONE, List.of(failure.getMessage()));
      }
      throw failure;
    }
  }

  /// Undoes an interrupted plan: all of it, or nothing if one step cannot be undone.
  ///
  /// @throws Refused if a step is irreversible
  /// @throws StorageFailure if undoing a step fails
  public Outcome undo() throws StorageFailure {
    recognize();
    var taken = effective();
    for (int i = 0; i < stepCount(); i++) {
      // The progress of a begun repeatable step cannot be observed.
      boolean begun = is(i, State.BEGUN) && system.isRepeated(step(i));
      if ((taken.contains(i) || (begun && !system.isHarmless(step(i))))
          && !system.canBeTakenBack(step(i))) {
        throw new Refused(
            "%s cannot be rolled back: step '%s' is irreversible; finish the plan instead".formatted(what(), title(i)));
      }
    }
    takeBack(taken);
    return end(
        Result.UNDONE, taken.isEmpty() ? "no step had been applied" : "the plan was rolled back");
  }

  /// Checks the system for the result of interrupted steps. After the commit point of a rollback,
  /// an administrator may have done the next steps by hand to get the volume back.
  private void recognize() throws StorageFailure {
    system.look();
    for (int i = 0; i < stepCount(); i++) {
      boolean followsCommit =
          i > 0
              && is(i - 1, State.DONE)
              && !is(i, State.DONE)
              && isRollback()
              && !wouldOverwriteWhatIsNewer();
      if ((is(i, State.BEGUN) || followsCommit) && system.isDone(step(i))) {
        note(i, State.DONE);
      }
    }
  }

  private boolean hasTakenEffect() {
    for (int i = 0; i < stepCount(); i++) {
      boolean begun = is(i, State.BEGUN) && system.isToBeEnded(step(i));
      if (!system.isHarmless(step(i)) && (is(i, State.DONE) || begun)) {
        return true;
      }
    }
    return false;
  }

  /// Whether a rollback is still pending, so that all steps so far can be undone. Its safety
  /// snapshot is as old as the plan, and lacks later writes.
  private boolean wouldOverwriteWhatIsNewer() {
    return isRollback() && effective().stream().allMatch(i -> system.canBeTakenBack(step(i)));
  }

  private boolean isRollback() {
    return entry.draft().plan().change() instanceof Change.RollBack;
  }

  private void removeWhatIsHalfMade() throws StorageFailure {
    for (int i = 0; i < stepCount(); i++) {
      if (is(i, State.BEGUN) && system.isToBeSeen(step(i))) {
        takeBack(i);
      }
    }
  }

  private Outcome runWhatIsLeft() throws StorageFailure, StepFailed {
    for (int i = 0; i < stepCount(); i++) {
      if (!is(i, State.DONE)) {
        run(i);
      }
    }
    var damage = system.damage();
    if (damage.isPresent()) {
      entry = entry.ended("failed: " + damage.get());
      journal.write(entry);
      throw new CommandFailed(damage.get());
    }
    progress.report("done", stepCount(), stepCount());
    return end(system.pending().isEmpty() ? Result.DONE : Result.DELAYED, "done");
  }

  private void run(int index) throws StorageFailure, StepFailed {
    progress.report(title(index), index, stepCount());
    if (progress.isCancelled()) {
      throw new StepFailed(
          new Cancelled("%s was stopped before it could %s".formatted(what(), title(index))));
    }
    var hindrance = system.hindrance(step(index));
    if (hindrance.isPresent()) {
      throw new StepFailed(
          new Refused(
              "could not %s: %s; check %s, then plan again"
                  .formatted(title(index), hindrance.get(), entry.draft().plan().system())));
    }
    note(index, State.BEGUN);
    system.run(step(index), progress);
    note(index, State.DONE);
  }

  // --- after a failure

  /// Undoes the plan or leaves it unfinished, and returns the failure to throw.
  private StorageFailure afterFailure(StorageFailure failure) throws StorageFailure {
    system.look();
    var taken = effective();
    if (taken.stream().anyMatch(i -> !system.canBeTakenBack(step(i)))) {
      if (failure instanceof Cancelled) {
        return new Cancelled(
            failure.getMessage() + "; the completed steps cannot be rolled back, so finish the plan");
      }
      return new Partial(
          ("%s is partially applied: %s; the completed steps are kept, and the plan can be"
              + " finished")
              .formatted(what(), failure.getMessage()),
          failure);
    }
    takeBack(taken);
    entry = entry.ended("rolled back: " + failure.getMessage());
    journal.write(entry);
    return failure;
  }

  /// The steps with a visible effect, including the failed one.
  private List<Integer> effective() {
    var steps = new ArrayList<Integer>();
    for (int i = 0; i < stepCount(); i++) {
      boolean begun = is(i, State.BEGUN) && system.isToBeSeen(step(i));
      if (!system.isHarmless(step(i)) && (is(i, State.DONE) || begun)) {
        steps.add(i);
      }
    }
    return steps;
  }

  private void takeBack(List<Integer> steps) throws StorageFailure {
    for (int i : steps.reversed()) {
      progress.report("roll back: " + title(i), 0, 0);
      takeBack(i);
    }
  }

  private void takeBack(int index) throws StorageFailure {
    system.look();
    if (system.isToBeSeen(step(index))) {
      system.takeBack(step(index));
    }
    note(index, State.UNDONE);
  }

  // --- completion

  private Outcome end(Result result, String how) throws CommandFailed {
    entry = entry.ended(result + ": " + how);
    journal.write(entry);
    if (result == Result.UNDONE) {
      return outcome(result, List.of(how));
    }
    var effects = new ArrayList<>(entry.draft().plan().expected());
    effects.addAll(system.effects());
    return outcome(result, effects);
  }

  private Outcome outcome(Result result, List<String> effects) {
    var volumes = new TreeSet<>(entry.draft().volumes());
    volumes.addAll(system.made());
    return new Outcome(
        entry.id(),
        result,
        List.copyOf(volumes),
        effects,
        system.pending(),
        backup(),
        system.difference());
  }

  private @Nullable String backup() {
    for (int i = 0; i < stepCount(); i++) {
      var file = system.backup(step(i));
      if (file.isPresent() && is(i, State.DONE)) {
        return file.get();
      }
    }
    return null;
  }

  // --- journaling

  private void note(int step, State state) throws CommandFailed {
    entry = entry.with(step, state);
    journal.write(entry);
  }

  private boolean is(int step, State state) {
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

  private String what() {
    return "plan " + entry.id();
  }
}
