package io.lumeo.service.local;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.host.AttachmentAwareStorageSystem;
import io.lumeo.storage.ForwardingPlanRecovery;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.nio.file.Path;

/// A decorator that rejects changes once a pool's server has stopped. It is for callers that cannot
/// write the audit log, such as another user than the owner.
public final class ServerRequiredSystem extends ForwardingStorageSystem {
  private final Path directory;

  public ServerRequiredSystem(StorageSystem system, Path directory) {
    super(system);
    this.directory = directory;
  }

  @Override
  public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
    return served().apply(plan, progress);
  }

  @Override
  public PlanRecovery recovery() {
    return new ForwardingPlanRecovery(system) {
      @Override
      public PlanOutcome resume(UnfinishedPlan unfinished, ProgressMonitor progress)
          throws StorageException {
        return served().recovery().resume(unfinished, progress);
      }

      @Override
      public PlanOutcome undo(UnfinishedPlan unfinished, ProgressMonitor progress)
          throws StorageException {
        return served().recovery().undo(unfinished, progress);
      }
    };
  }

  private StorageSystem served() throws StorageException {
    if (!AttachmentAwareStorageSystem.driverOf(system).recordsChanges()) {
      throw new StorageException.Denied(
          "cannot audit the change in %s: its server has stopped; start it, or run the command as the pool's owner"
              .formatted(directory));
    }
    return system;
  }
}
