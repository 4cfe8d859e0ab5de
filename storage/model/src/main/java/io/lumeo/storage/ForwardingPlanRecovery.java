package io.lumeo.storage;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.ForwardingStorageSystem.Router;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.util.List;

/// Passes every call on to [StorageSystem#recovery] of another system. A decorator overrides the
/// calls that it changes.
public class ForwardingPlanRecovery implements PlanRecovery {
  private final Router router;

  /// Forwards to one system.
  public ForwardingPlanRecovery(StorageSystem system) {
    this(Router.to(system));
  }

  /// Forwards to the system that `router` chooses for each call.
  public ForwardingPlanRecovery(Router router) {
    this.router = router;
  }

  @Override
  public List<UnfinishedPlan> unfinishedPlans() throws StorageException {
    return router.forward(target -> target.recovery().unfinishedPlans());
  }

  @Override
  public List<UnfinishedPlan> unfinishedPlans(Inventory seen) throws StorageException {
    return router.forward(target -> target.recovery().unfinishedPlans(seen));
  }

  @Override
  public PlanOutcome resume(UnfinishedPlan plan, ProgressMonitor progress) throws StorageException {
    return router.forward(target -> target.recovery().resume(plan, progress));
  }

  @Override
  public PlanOutcome undo(UnfinishedPlan plan, ProgressMonitor progress) throws StorageException {
    return router.forward(target -> target.recovery().undo(plan, progress));
  }
}
