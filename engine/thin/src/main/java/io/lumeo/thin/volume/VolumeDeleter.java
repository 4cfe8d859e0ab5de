package io.lumeo.thin.volume;

import io.lumeo.block.StorageException;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.ThinDevice;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.ThinPool;
import java.io.IOException;

/// Deletes volumes. A large one loses its name immediately and is unmapped incrementally, outside
/// the registry's lock. Thread-safe.
final class VolumeDeleter {
  private static final System.Logger LOG = System.getLogger(VolumeDeleter.class.getName());

  private final ThinPool pool;
  private final VolumeCatalog catalog;
  private final VolumeRegistry registry;

  VolumeDeleter(ThinPool pool, VolumeCatalog catalog, VolumeRegistry registry) {
    this.pool = pool;
    this.catalog = catalog;
    this.registry = registry;
  }

  void delete(ThinDeviceId id, PoolProgressMonitor progress) throws IOException {
    if (!deleteOrUnlink(id, progress)) {
      reclaim(id, progress);
    }
  }

  /// Deletes a small volume in one update. For a large one, durably removes only the name and
  /// returns false.
  private boolean deleteOrUnlink(ThinDeviceId id, PoolProgressMonitor progress) throws IOException {
    try (var _ = registry.lock()) {
      var volume = registry.requireVolume(id);
      ThinPool.reportProgress(progress, 0, 1, "deleting " + volume.name());
      registry.requireWritable();
      requireDeletable(volume);
      if (isLarge(id)) {
        catalog.beginDeletion(registry.entry(volume));
        registry.names().unlink(id);
        return false;
      }
      pool.delete(id);
      pool.commitChange();
      registry.remove(id);
      progress.update(1, 1);
      return true;
    }
  }

  void requireDeletable(ThinVolume volume) throws IOException {
    registry.holdersOf(volume).requireEmpty(volume.name());
    try {
      pool.requireDeletable(volume.id());
    } catch (StorageException.Busy e) {
      var busy =
          new StorageException.Busy(
              "'%s' is open; close it and try again".formatted(volume.name()));
      busy.initCause(e);
      throw busy;
    }
  }

  /// Returns whether freeing the device in one update would noticeably block other operations.
  boolean isLarge(ThinDeviceId id) throws IOException {
    return pool.details(id).mappedBlocks() > ThinDevice.UNMAP_STEP_BLOCKS;
  }

  void reclaim(PoolProgressMonitor progress) {
    for (var id = registry.pollDeletion(); id != null; id = registry.pollDeletion()) {
      if (!reclaim(id, progress)) {
        return;
      }
    }
  }

  /// Returns false if work remains.
  private boolean reclaim(ThinDeviceId id, PoolProgressMonitor progress) {
    try {
      if (pool.deleteIncrementally(id, progress)) {
        pool.commitChange();
        registry.removeDeleted(id);
        return true;
      }
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot reclaim the space of a deleted volume yet: {0}",
          e.getMessage());
    }
    try (var _ = registry.lock()) {
      boolean remains = registry.names().isUnlinked(id); // otherwise its id may have been reused
      if (remains) {
        registry.queueDeletion(id);
      }
      return !remains;
    }
  }
}
