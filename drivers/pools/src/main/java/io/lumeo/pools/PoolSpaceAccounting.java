package io.lumeo.pools;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.SpaceAccounting;
import io.lumeo.thin.volume.ThinVolume;
import java.io.IOException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/// Measures the space of the volumes and snapshots of one of Lumeo's own pools. Thread-safe.
final class PoolSpaceAccounting implements SpaceAccounting {
  private final PoolAccessor access;

  PoolSpaceAccounting(PoolAccessor access) {
    this.access = access;
  }

  @Override
  public List<ReclaimableSnapshotSpace> snapshotSpace(String pool) throws StorageException {
    return access.withPool(service -> {
      var state = access.readState(service);
      PoolChangeValidator.requirePool(state, pool);
      var snapshots =
          state.volumes().stream().filter(ThinVolume::isSnapshot).map(state::uuid).toList();
      return countFreed(service, state, eachAlone(snapshots), ProgressMonitor.none())
          .entrySet()
          .stream()
          .map(one -> new ReclaimableSnapshotSpace(one.getKey(), one.getValue(), one.getValue()))
          .toList();
    });
  }

  @Override
  public Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
      throws StorageException {
    return freedBytes(eachAlone(volumes), progress);
  }

  @Override
  public Map<String, Long> freedBytes(Map<String, Set<String>> sets, ProgressMonitor progress)
      throws StorageException {
    return access.withPool(pool -> countFreed(pool, access.readState(pool), sets, progress));
  }

  private static Map<String, Set<String>> eachAlone(Collection<String> uuids) {
    var sets = new LinkedHashMap<String, Set<String>>();
    uuids.forEach(uuid -> sets.put(uuid, Set.of(uuid)));
    return sets;
  }

  private static Map<String, Long> countFreed(
      PoolHandle pool, PoolState state, Map<String, Set<String>> sets, ProgressMonitor progress)
      throws StorageException {
    var bytes = new LinkedHashMap<String, Long>();
    for (var set : sets.entrySet()) {
      if (set.getValue().stream().anyMatch(uuid -> state.volume(uuid).isEmpty())) {
        continue;
      }
      var members = set.getValue().stream().map(state::get).toList();
      var ids = members.stream().map(ThinVolume::id).collect(Collectors.toSet());
      var volume = members.getFirst();
      var action = "compute the exclusive space of '%s'".formatted(volume.name());
      io.lumeo.thin.PoolProgressMonitor engineProgress =
          (done, total) -> {
            if (sets.size() == 1) {
              progress.report(action, done, total);
            }
            return !progress.isCancelled();
          };
      progress.report(action, bytes.size(), sets.size());
      if (progress.isCancelled()) {
        throw new StorageException.Cancelled(
            "the space calculation was stopped before it reached volume '%s'"
                .formatted(volume.name()));
      }
      try {
        bytes.put(set.getKey(), pool.volumes().freedBytes(ids, engineProgress));
      } catch (StorageException.NotFound _) {
        // It was deleted since it was listed, and is left out.
      } catch (IOException e) {
        throw StorageException.withContext(action, e);
      }
    }
    return bytes;
  }
}
