package io.lumeo.thin.volume;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.thin.ThinDeviceId;
import java.io.IOException;
import java.util.Map;

/// The holders of a pool's volumes. The pool refuses to roll back, shrink, rename, freeze or delete
/// a volume that has one. Thread-safe.
public final class VolumeHolderTable {
  private static final System.Logger LOG = System.getLogger(VolumeHolderTable.class.getName());

  private final VolumeRegistry registry;
  private final VolumeCatalog catalog;
  private final Map<ThinDeviceId, VolumeHolders> stored;

  VolumeHolderTable(VolumeRegistry registry, VolumeCatalog catalog) {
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

  /// Replaces a record, or returns false if its entries are no longer those of `expected`.
  ///
  /// @param mustPersist if false, a full disk or a read-only pool keeps the record in memory until
  ///   the next change of the catalog, so that its data stays accessible
  /// @throws IOException if the volume is gone, the pool is closed, or the record cannot be stored
  public boolean replace(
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
      // A repair needs the catalog's shutdown record, which a write would remove.
      if (!mustPersist && !registry.isIntact()) {
        catalog.setHoldersInMemory(id, newer);
        return true;
      }
      try {
        catalog.setHolders(id, newer);
      } catch (StorageException.OutOfSpace e) {
        if (mustPersist) {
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
}
