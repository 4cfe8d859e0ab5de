package io.lumeo.server;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.nbd.NbdHolderStore;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.volume.ThinVolume;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/// Gives the NBD server the holders in a pool's catalog, and reports its changes for the audit log.
/// Thread-safe.
public final class PoolHolderStore implements NbdHolderStore {
  /// Receives each change after it is made. Must not block.
  interface HolderListener {
    void onChange(String uuid, String description);
  }

  private final ThinVolumeManager volumes;

  /// Deriving the UUIDs of all volumes for each lookup would be slow.
  private volatile Map<String, ThinDeviceId> ids = Map.of();

  private volatile HolderListener listener = (_, _) -> {};

  PoolHolderStore(ThinVolumeManager volumes) {
    this.volumes = volumes;
  }

  void setListener(HolderListener newListener) {
    listener = newListener;
  }

  @Override
  public String gateway() {
    return "";
  }

  @Override
  public Map<String, VolumeHolders> list() {
    return volumes.list().stream()
        .filter(it -> !holdersOf(it).entries().isEmpty())
        .collect(Collectors.toMap(volumes::uuid, this::holdersOf));
  }

  @Override
  public VolumeHolders read(String uuid) throws IOException {
    return find(uuid).map(this::holdersOf).orElse(VolumeHolders.NONE);
  }

  @Override
  public boolean replace(String uuid, VolumeHolders expected, VolumeHolders next, boolean forced)
      throws IOException {
    var volume = find(uuid).orElse(null);
    if (volume == null || !volumes.holders().replace(volume.id(), expected, next, forced)) {
      return false;
    }
    if (!expected.entries().stream()
            .map(VolumeHolder::id)
            .toList()
            .equals(next.entries().stream().map(VolumeHolder::id).toList())
        || !describe(expected).equals(describe(next))) {
      listener.onChange(
          uuid,
          "the holders of '%s' changed%s from %s to %s"
              .formatted(
                  volume.name(), forced ? " by force" : "", describe(expected), describe(next)));
    }
    return true;
  }

  private VolumeHolders holdersOf(ThinVolume volume) {
    return volumes.holders().get(volume.id());
  }

  private Optional<ThinVolume> find(String uuid) throws IOException {
    if (findIndexed(uuid).isEmpty()) {
      synchronized (this) {
        ids =
            volumes.list().stream()
                .collect(Collectors.toMap(volumes::uuid, ThinVolume::id, (first, _) -> first));
      }
    }
    return findIndexed(uuid);
  }

  private Optional<ThinVolume> findIndexed(String uuid) throws IOException {
    var id = ids.get(uuid);
    try {
      return id == null
          ? Optional.empty()
          : Optional.of(volumes.get(id)).filter(it -> volumes.uuid(it).equals(uuid));
    } catch (StorageException.NotFound _) {
      return Optional.empty();
    }
  }

  private static String describe(VolumeHolders holders) {
    return holders.entries().isEmpty()
        ? "none"
        : holders.entries().stream()
            .map(VolumeHolder::describe)
            .collect(Collectors.joining(" and "));
  }
}
