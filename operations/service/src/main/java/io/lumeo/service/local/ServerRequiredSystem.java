package io.lumeo.service.local;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.host.AttachmentAwareStorageSystem;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.nio.file.Path;

/// A decorator for another user's pool that rejects changes once its server has stopped. The caller
/// must not write the owner's audit log, so the changes would go unaudited.
public final class ServerRequiredSystem extends ForwardingStorageSystem {
  private final Path directory;

  public ServerRequiredSystem(StorageSystem system, Path directory) {
    super(system);
    this.directory = directory;
  }

  @Override
  public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageSystemException {
    return served().apply(plan, progress);
  }

  @Override
  public PlanOutcome resume(UnfinishedPlan unfinished, ProgressMonitor progress)
      throws StorageSystemException {
    return served().resume(unfinished, progress);
  }

  @Override
  public PlanOutcome undo(UnfinishedPlan unfinished, ProgressMonitor progress)
      throws StorageSystemException {
    return served().undo(unfinished, progress);
  }

  private StorageSystem served() throws StorageSystemException {
    if (!AttachmentAwareStorageSystem.driverOf(system).recordsChanges()) {
      throw new StorageSystemException.Denied(
          ("cannot audit the change: %s belongs to another user and its server has stopped;"
                  + " run the command as that user")
              .formatted(directory));
    }
    return system;
  }
}
