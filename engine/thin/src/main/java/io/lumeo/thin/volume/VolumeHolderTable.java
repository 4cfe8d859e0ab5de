package io.lumeo.thin.volume;

import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.ThinPool;
import java.io.IOException;
import java.util.Map;

/// The holders of a pool's volumes. The pool refuses to roll back, shrink, rename, freeze or delete
/// a volume that has one. Thread-safe.
public final class VolumeHolderTable {
  private static final System.Logger LOG = System.getLogger(VolumeHolderTable.class.getName());

  private final ThinPool pool;
  private final VolumeRegistry registry;
  private final VolumeCatalog catalog;
  private final Map<ThinDeviceId, VolumeHolders> stored;

  VolumeHolderTable(ThinPool pool, VolumeRegistry registry, VolumeCatalog catalog) {
    this.pool = pool;
    this.registry = registry;
    this.catalog = catalog;
    this.stored = catalog.holders();
  }

  /// A volume's record as it is stored. Takes no lock.
  public VolumeHolders get(ThinDeviceId id) {
    return stored.getOrDefault(id, VolumeHolders.NONE);
  }

  /// A copy of all stored records. Some may be empty.
  public Map<ThinDeviceId, VolumeHolders> all() {
    return Map.copyOf(stored);
  }

  /// A pool's record without the holders that this host can prove to be gone.
  public static VolumeHolders living(VolumeHolders holders) {
    return holders.release(holder -> holder.hasEnded(""));
  }

  /// Replaces a record, or returns false if its entries are no longer those of `expected`. A
  /// guest's entry waits for disk space, because its first write depends on it.
  ///
  /// @param mustPersist if false, a release or a read-only attachment that cannot be stored stays
  ///   in memory until the next change of the catalog. Forgetting it admits no second writer
  /// @throws IOException if the volume is gone, the pool is closed, or the record cannot be stored
  public boolean replace(
      ThinDeviceId id, VolumeHolders expected, VolumeHolders next, boolean mustPersist)
      throws IOException {
    ThinPool.RepeatableWrite write = () -> tryReplace(id, expected, next, mustPersist);
    var guests =
        next.select(it -> it instanceof VolumeHolder.Guest && !expected.entries().contains(it));
    return (mustPersist || guests.isEmpty()) ? write.run() : pool.writeWhenSpaceAllows(write);
  }

  private boolean tryReplace(
      ThinDeviceId id, VolumeHolders expected, VolumeHolders next, boolean mustPersist)
      throws IOException {
    try (var _ = registry.lock()) {
      registry.requireOpen();
      var volume = registry.requireVolume(id);
      if (!get(id).entries().equals(expected.entries())) {
        return false;
      }
      var newer =
          new VolumeHolders(Math.max(next.version(), get(id).version() + 1), next.entries());
      if (!mustPersist && registry.isReadOnly()) {
        catalog.setHoldersInMemory(id, newer); // nobody can write through this process
        return true;
      }
      try {
        store(id, newer);
      } catch (IOException e) {
        if (mustPersist || !isSafeToForget(expected, next)) {
          throw e;
        }
        LOG.log(
            System.Logger.Level.WARNING,
            "the holders of {0} would not survive a restart: {1}",
            volume.name(),
            e.getMessage());
        catalog.setHoldersInMemory(id, newer);
      }
      return true;
    }
  }

  /// A write removes the catalog's shutdown record, which the repair of a damaged pool needs.
  private void store(ThinDeviceId id, VolumeHolders record) throws IOException {
    var shutdown = catalog.shutdownRecord();
    catalog.setHolders(id, record);
    if (shutdown != null && !registry.isIntact()) {
      catalog.writeShutdownRecord(shutdown);
    }
  }

  private static boolean isSafeToForget(VolumeHolders before, VolumeHolders after) {
    return after.select(it -> !before.entries().contains(it)).stream()
        .allMatch(it -> it instanceof VolumeHolder.HostAttachment && !it.mayWrite());
  }
}
