package io.lumeo.agent.runs;

import io.lumeo.storage.ForwardingSystem;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;

/// A system that puts nothing in the trash.
final class FailingTrash extends ForwardingSystem {
  FailingTrash(StorageSystem system) {
    super(system);
  }

  @Override
  public Plan plan(Change change) throws StorageFailure {
    if (change instanceof Change.Trash) {
      throw new StorageFailure.Busy("it is in use");
    }
    return super.plan(change);
  }

  @Override
  public Plan planFromLastLook(Change change) throws StorageFailure {
    return plan(change);
  }
}
