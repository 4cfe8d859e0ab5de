package io.lumeo.storage.plan;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/// A driver's executor for the steps of one plan. Its queries use the most recently read state.
///
/// @param <S> the driver's step type
public interface PlanStepRunner<S> {

  /// Rereads the system's state.
  void refresh() throws StorageException;

  // --- step properties

  /// Whether its effect is unobservable, so that it is rerun when an interrupted plan is finished.
  boolean isRerunOnResume(S step);

  /// Whether it can be undone.
  boolean isReversible(S step);

  /// Whether it needs no undo: a backup, a check.
  default boolean needsNoUndo(S step) {
    return false;
  }

  /// Whether the plan must be finished once this step has begun.
  default boolean mustComplete(S step) {
    return false;
  }

  /// The backup file, if the step backs up the pool's metadata.
  default Optional<String> backup(S step) {
    return Optional.empty();
  }

  // --- observed state

  /// Whether it is observed to be done; never for a repeated step.
  boolean isDone(S step);

  /// Whether it has a visible effect, even a partial one.
  default boolean hasVisibleEffect(S step) {
    return isDone(step);
  }

  /// The reason why the step cannot run now, as a clause to follow a colon. Rereads the state if
  /// necessary.
  Optional<String> blockingReason(S step) throws StorageException;

  /// Whether all of the plan's targets are gone, so nothing is left to do.
  default boolean isObsolete() {
    return false;
  }

  // --- execution

  /// Runs a step and verifies the result. The system's state takes precedence over the exit status.
  ///
  /// @throws StepFailedException if the step is known to have failed
  /// @throws StorageException if the result is unknown; execution then stops
  void run(S step, ProgressMonitor progress) throws StepFailedException, StorageException;

  /// Undoes a step that has a visible effect, and verifies the result.
  ///
  /// @throws StorageException if the step could not be undone
  void rollBack(S step) throws StorageException;

  // --- results

  /// The UUIDs of the volumes that the plan created.
  Collection<String> createdVolumes();

  /// Descriptions of observed effects beyond the expected ones.
  List<String> effects();

  /// The measured size changes.
  default SizeDiff difference() {
    return SizeDiff.NONE;
  }

  /// Descriptions of deferred effects and their triggers.
  default List<String> pending() {
    return List.of();
  }

  /// Checks the result after the last step.
  ///
  /// @return the damage that the steps caused, if any. The plan then fails without a rollback, so
  ///   that a safety snapshot is kept
  default Optional<String> checkForDamage() throws StorageException {
    return Optional.empty();
  }
}
