package io.lumeo.storage.plan;

import io.lumeo.block.StorageException;

/// An [extension][io.lumeo.storage.StorageSystem#extension] of a driver whose plans are invalidated
/// by any change in their pool. A plan that waits for another writer is then always stale, so a
/// caller that plans without the lock can starve. Thread-safe.
@FunctionalInterface
public interface PlanLockProvider {
  /// Acquires the lock under which a plan is applied. The calling thread may plan and apply while
  /// it holds the lock, and must release it itself. Programs other than Lumeo are not excluded.
  ///
  /// @throws StorageException as [PoolLockManager#acquire] does
  PoolLockManager.HeldLock lock(Plan plan) throws StorageException;
}
