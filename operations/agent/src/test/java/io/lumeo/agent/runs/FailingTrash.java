package io.lumeo.agent.runs;

import io.lumeo.block.StorageException;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;

/// A system on which moving to the trash always fails.
final class FailingTrash extends ForwardingStorageSystem {
  FailingTrash(StorageSystem system) {
    super(system);
  }

  @Override
  public Plan plan(Change change) throws StorageException {
    if (change instanceof Change.Trash) {
      throw new StorageException.Busy("it is in use");
    }
    return super.plan(change);
  }

  @Override
  public Plan planFromCachedState(Change change) throws StorageException {
    return plan(change);
  }
}
