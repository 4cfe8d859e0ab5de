package io.lumeo.pools;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.content.CloneBasedInspector;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.PlanExecutor;
import io.lumeo.storage.plan.PlanJournal;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.PoolLockManager;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Finds, resumes and rolls back the interrupted plans of one of Lumeo's own pools, and removes the
/// clones of killed inspections. Thread-safe.
final class PoolPlanRecovery implements PlanRecovery {
  private final String name;
  private final PoolAccessor access;
  private final PlanJournal<PoolPlanStep> journal;
  private final PoolLockManager locks;
  private final Supplier<CloneBasedInspector> inspections;
  private final InstantSource clock;

  PoolPlanRecovery(
      String name,
      PoolAccessor access,
      PlanJournal<PoolPlanStep> journal,
      PoolLockManager locks,
      Supplier<CloneBasedInspector> inspections,
      InstantSource clock) {
    this.name = name;
    this.access = access;
    this.journal = journal;
    this.locks = locks;
    this.inspections = inspections;
    this.clock = clock;
  }

  @Override
  public List<UnfinishedPlan> unfinishedPlans() throws StorageException {
    var pending = journal.unfinished();
    try {
      return Stream.concat(pending.stream(), inspections.get().leftovers().stream()).toList();
    } catch (StorageException.Unavailable unreachable) {
      // Leftovers are found once the pool is reachable again.
      return pending;
    }
  }

  @Override
  public List<UnfinishedPlan> unfinishedPlans(Inventory seen) throws StorageException {
    boolean isClean =
        journal.unfinished().isEmpty()
            && seen.volumes().stream()
                .noneMatch(volume -> volume.tags().contains(VolumeTags.VERIFY));
    return isClean ? List.of() : unfinishedPlans();
  }

  @Override
  public PlanOutcome resume(UnfinishedPlan unfinished, ProgressMonitor progress)
      throws StorageException {
    var plan = unfinished.plan();
    plan.checkBelongsTo(name);
    return CloneBasedInspector.isLeftover(unfinished)
        ? inspections.get().removeLeftover(unfinished)
        : recover(unfinished, progress, PlanExecutor::resume);
  }

  @Override
  public PlanOutcome undo(UnfinishedPlan unfinished, ProgressMonitor progress)
      throws StorageException {
    return recover(unfinished, progress, PlanExecutor::undo);
  }

  @FunctionalInterface
  private interface RecoveryAction {
    PlanOutcome apply(PlanExecutor<PoolPlanStep> pending) throws StorageException;
  }

  private PlanOutcome recover(
      UnfinishedPlan unfinished, ProgressMonitor progress, RecoveryAction recovery)
      throws StorageException {
    var plan = unfinished.plan();
    plan.checkBelongsTo(name);
    try (var _ = locks.acquire(plan.pool(), "the pool of " + name)) {
      var entry = journal.loadForResume(plan.id());
      if (entry.isEmpty()) {
        return PlanOutcome.alreadyFinished(plan.id());
      }
      return access.changePool(pool -> {
        var state = access.stateFor(plan.change(), pool);
        PoolChangeValidator.requirePool(state, plan.pool());
        return recovery.apply(
            PoolStepRunner.executor(pool, state, clock, journal, entry.get(), progress));
      });
    }
  }
}
