package io.lumeo.storage;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.util.List;

/// Finds, resumes and rolls back the interrupted plans of a [StorageSystem]. Thread-safe.
public interface PlanRecovery {
  /// The recovery of a system that applies each plan atomically.
  PlanRecovery NONE =
      new PlanRecovery() {
        @Override
        public List<UnfinishedPlan> unfinishedPlans() {
          return List.of();
        }

        @Override
        public PlanOutcome resume(UnfinishedPlan plan, ProgressMonitor progress)
            throws StorageException {
          throw new StorageException.NotFound(
              "there is no unfinished plan %s".formatted(plan.plan().id()));
        }
      };

  /// Lists the plans that this or an earlier process started but did not finish, oldest first.
  List<UnfinishedPlan> unfinishedPlans() throws StorageException;

  /// Lists the unfinished plans, using a fresh inventory to avoid another query if there are none.
  default List<UnfinishedPlan> unfinishedPlans(Inventory inventory) throws StorageException {
    return unfinishedPlans();
  }

  /// Resumes an interrupted plan, or rolls it back if it can no longer be finished.
  ///
  /// @throws StorageException if it can be neither finished nor rolled back
  PlanOutcome resume(UnfinishedPlan plan, ProgressMonitor progress) throws StorageException;

  /// Rolls back the completed steps of an interrupted plan.
  ///
  /// @throws StorageException.Refused if a step is irreversible; nothing is rolled back
  /// @throws StorageException.Unsupported if the system can only finish plans
  default PlanOutcome undo(UnfinishedPlan plan, ProgressMonitor progress) throws StorageException {
    throw new StorageException.Unsupported(
        "this system cannot roll back plans; finish plan %s instead".formatted(plan.plan().id()));
  }
}
