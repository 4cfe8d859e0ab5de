package io.lumeo.thin.volume;

import io.lumeo.block.StorageException;
import io.lumeo.thin.Pool;
import io.lumeo.thin.Progress;
import io.lumeo.thin.ThinDevice;
import io.lumeo.thin.ThinId;
import java.io.IOException;

/// Deletes volumes. A large one loses its name immediately and is unmapped incrementally, outside
/// the registry's lock. Thread-safe.
final class VolumeDeleter {
  private static final System.Logger LOG = System.getLogger(VolumeDeleter.class.getName());

  private final Pool pool;
  private final Catalog catalog;
  private final VolumeRegistry registry;

  VolumeDeleter(Pool pool, Catalog catalog, VolumeRegistry registry) {
    this.pool = pool;
    this.catalog = catalog;
    this.registry = registry;
  }

  void delete(ThinId id, Progress progress) throws IOException {
    if (!deleteAtOnce(id, progress)) {
      giveBack(id, progress);
    }
  }

  /// Deletes a small volume in one update. For a large one, durably removes only the name and
  /// returns false.
  private boolean deleteAtOnce(ThinId id, Progress progress) throws IOException {
    try (var _ = registry.lock()) {
      var volume = registry.known(id);
      Pool.stopIfAsked(progress, 0, 1, "deleting " + volume.name());
      registry.requireWritable();
      requireDeletable(volume);
      if (isLarge(id)) {
        catalog.beginDeletion(registry.entry(volume));
        registry.names().unname(id);
        return false;
      }
      pool.delete(id);
      pool.commit();
      registry.forget(id);
      progress.update(1, 1);
      return true;
    }
  }

  void requireDeletable(Volume volume) throws IOException {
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
  boolean isLarge(ThinId id) throws IOException {
    return pool.details(id).mappedBlocks() > ThinDevice.UNMAP_STEP_BLOCKS;
  }

  void giveBack(Progress progress) {
    for (var id = registry.pollDeletion(); id != null; id = registry.pollDeletion()) {
      if (!giveBack(id, progress)) {
        return;
      }
    }
  }

  /// Returns false if work remains.
  private boolean giveBack(ThinId id, Progress progress) {
    try {
      if (pool.deleteInSteps(id, progress)) {
        pool.commit();
        registry.forgetDeleted(id);
        return true;
      }
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot reclaim the space of a deleted volume yet: {0}",
          e.getMessage());
    }
    try (var _ = registry.lock()) {
      boolean isLeft =
          registry.names().isNameless(id); // otherwise its id may have been reused
      if (isLeft) {
        registry.queueDeletion(id);
      }
      return !isLeft;
    }
  }
}
