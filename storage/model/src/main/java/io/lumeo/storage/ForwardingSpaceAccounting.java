package io.lumeo.storage;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.ForwardingStorageSystem.Router;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Passes every call on to [StorageSystem#space] of another system. A decorator overrides the calls
/// that it changes.
public class ForwardingSpaceAccounting implements SpaceAccounting {
  private final Router router;

  /// Forwards to one system.
  public ForwardingSpaceAccounting(StorageSystem system) {
    this(Router.to(system));
  }

  /// Forwards to the system that `router` chooses for each call.
  public ForwardingSpaceAccounting(Router router) {
    this.router = router;
  }

  @Override
  public List<ReclaimableSnapshotSpace> snapshotSpace(String pool) throws StorageException {
    return router.forward(target -> target.space().snapshotSpace(pool));
  }

  @Override
  public Map<String, Long> freedBytes(Map<String, Set<String>> sets, ProgressMonitor progress)
      throws StorageException {
    return router.forward(target -> target.space().freedBytes(sets, progress));
  }

  @Override
  public Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
      throws StorageException {
    return router.forward(target -> target.space().exclusiveBytes(volumes, progress));
  }

  @Override
  public SpaceUsageExplanation explain(String volume) throws StorageException {
    return router.forward(target -> target.space().explain(volume));
  }
}
