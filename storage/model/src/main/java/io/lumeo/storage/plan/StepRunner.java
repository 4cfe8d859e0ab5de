package io.lumeo.storage.plan;

import io.lumeo.common.Progress;
import io.lumeo.storage.StorageFailure;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/// A driver's executor for the steps of one plan. Its queries are answered from the state it read
/// last.
///
/// @param <S> what it runs as one step
public interface StepRunner<S> {

  /// Rereads the system's state.
  void look() throws StorageFailure;

  // --- what a step is

  /// Whether its effect is unobservable, so that it is rerun when an interrupted plan is finished.
  boolean isRepeated(S step);

  /// Whether it can be undone.
  boolean canBeTakenBack(S step);

  /// Whether it needs no undo: a backup, a check.
  default boolean isHarmless(S step) {
    return false;
  }

  /// Whether the plan must be finished once this step has begun.
  default boolean isToBeEnded(S step) {
    return false;
  }

  /// The backup file, if the step backs up the pool's metadata.
  default Optional<String> backup(S step) {
    return Optional.empty();
  }

  // --- what one sees of it

  /// Whether it is observed to be done; never for a repeated step.
  boolean isDone(S step);

  /// Whether it has a visible effect, even a partial one.
  default boolean isToBeSeen(S step) {
    return isDone(step);
  }

  /// Why it cannot run now, as a clause to follow a colon. Rereads the state if necessary.
  Optional<String> hindrance(S step) throws StorageFailure;

  /// Whether all of the plan's targets are gone, so nothing is left to do.
  default boolean isMoot() {
    return false;
  }

  // --- doing

  /// Runs it and verifies the result. The system's state counts for more than the exit status.
  ///
  /// @throws StepFailed if it is known that it was not done
  /// @throws StorageFailure if that is not known; then nothing more is done
  void run(S step, Progress progress) throws StepFailed, StorageFailure;

  /// Undoes a step that has a visible effect, and verifies that.
  ///
  /// @throws StorageFailure if it was not
  void takeBack(S step) throws StorageFailure;

  // --- what came of all

  /// The uuids of the volumes that the plan made.
  Collection<String> made();

  /// Observed effects beyond the expected ones, in words with figures.
  List<String> effects();

  /// What is different now, in figures.
  default Difference difference() {
    return Difference.NONE;
  }

  /// What will only happen later, and what brings it about.
  default List<String> pending() {
    return List.of();
  }

  /// Checks the result after the last step.
  ///
  /// @return the damage that the steps have left, if any. The plan then ends as failed, and nothing
  ///   is undone: a safety snapshot is needed more than ever
  default Optional<String> damage() throws StorageFailure {
    return Optional.empty();
  }
}
