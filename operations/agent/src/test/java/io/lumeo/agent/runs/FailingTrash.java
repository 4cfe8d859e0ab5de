package io.lumeo.agent.runs;

import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;

/// A system on which moving to the trash always fails.
final class FailingTrash extends ForwardingStorageSystem {
  FailingTrash(StorageSystem system) {
    super(system);
  }

  @Override
  public Plan plan(Change change) throws StorageSystemException {
    if (change instanceof Change.Trash) {
      throw new StorageSystemException.Busy("it is in use");
    }
    return super.plan(change);
  }

  @Override
  public Plan planFromCachedState(Change change) throws StorageSystemException {
    return plan(change);
  }
}
