package io.lumeo.service.local;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.ForwardingSystem;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Outcome;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.nio.file.Path;

/// A decorator for another user's pool that rejects changes once its server has stopped. The caller
/// must not write the owner's audit log, so the changes would go unaudited.
public final class ServedOnly extends ForwardingSystem {
  private final Path directory;

  public ServedOnly(StorageSystem system, Path directory) {
    super(system);
    this.directory = directory;
  }

  @Override
  public Outcome apply(Plan plan, ProgressMonitor progress) throws StorageFailure {
    return served().apply(plan, progress);
  }

  @Override
  public Outcome finish(UnfinishedPlan half, ProgressMonitor progress) throws StorageFailure {
    return served().finish(half, progress);
  }

  @Override
  public Outcome undo(UnfinishedPlan half, ProgressMonitor progress) throws StorageFailure {
    return served().undo(half, progress);
  }

  private StorageSystem served() throws StorageFailure {
    if (!system.recordsChanges()) {
      throw new StorageFailure.Denied(
          ("cannot audit the change: %s belongs to another user and its server has stopped;"
              + " run the command as that user")
              .formatted(directory));
    }
    return system;
  }
}
