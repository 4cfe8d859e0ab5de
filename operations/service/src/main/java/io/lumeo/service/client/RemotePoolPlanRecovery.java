package io.lumeo.service.client;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.service.client.RemoteDriverMessages.UnfinishedPlans;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.content.CloneBasedInspector;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Asks a running server to resume or roll back its interrupted plans.
record RemotePoolPlanRecovery(
    RemotePoolStorageSystem system, Supplier<CloneBasedInspector> inspections)
    implements PlanRecovery {
  /// Inspection leftovers are detected and removed in this process, where they may still be
  /// mounted.
  @Override
  public List<UnfinishedPlan> unfinishedPlans() throws StorageException {
    var begun =
        system
            .server()
            .get(RemotePoolStorageSystem.PLANS, UnfinishedPlans.class)
            .unfinished()
            .stream()
            .filter(unfinished -> !CloneBasedInspector.isLeftover(unfinished))
            .map(unfinished ->
                new UnfinishedPlan(
                    unfinished.plan().withSystem(system.name()),
                    unfinished.begunAt(),
                    unfinished.stepsDone()));
    return Stream.concat(begun, inspections.get().leftovers().stream()).toList();
  }

  @Override
  public PlanOutcome resume(UnfinishedPlan unfinished, ProgressMonitor progress)
      throws StorageException {
    return CloneBasedInspector.isLeftover(unfinished)
        ? inspections.get().removeLeftover(unfinished)
        : system.run(unfinished.plan(), "finish", progress);
  }

  @Override
  public PlanOutcome undo(UnfinishedPlan unfinished, ProgressMonitor progress)
      throws StorageException {
    return system.run(unfinished.plan(), "undo", progress);
  }
}
