package io.lumeo.changes;

import io.lumeo.block.StorageException;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanLockProvider;
import io.lumeo.storage.plan.PoolLockManager;
import org.jspecify.annotations.Nullable;

/// Excludes other writers from a change's first stale plan to its end, so that they cannot
/// invalidate the next plan too. Confined to one thread.
final class ReplanLock implements AutoCloseable {
  private final StorageSystem system;
  private PoolLockManager.@Nullable HeldLock held;

  ReplanLock(StorageSystem system) {
    this.system = system;
  }

  /// Does nothing if the lock is held already, or if the driver offers none.
  void acquireAfter(Plan stale) throws StorageException {
    var provider = system.extension(PlanLockProvider.class);
    if (held == null && provider.isPresent()) {
      held = provider.get().lock(stale);
    }
  }

  @Override
  public void close() throws StorageException {
    if (held != null) {
      held.close();
    }
  }
}
