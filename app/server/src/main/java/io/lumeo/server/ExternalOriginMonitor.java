package io.lumeo.server;

import io.lumeo.block.StorageException;
import io.lumeo.common.supervisor.SupervisedComponent;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/// Checks the external origins of a served pool for its supervisor. Only the volumes that use an
/// origin suffer from its faults. Thread-safe.
final class ExternalOriginMonitor {
  private final ThinVolumeManager volumes;

  /// The volumes that have had each origin. Deleted ones are removed when they are checked.
  private final Map<String, Set<ThinDeviceId>> users = new ConcurrentHashMap<>();

  ExternalOriginMonitor(ThinVolumeManager volumes) {
    this.volumes = volumes;
    volumes.watchVolumes(volume -> {
      if (volume.externalOrigin() != null) {
        users
            .computeIfAbsent(volume.externalOrigin(), _ -> ConcurrentHashMap.newKeySet())
            .add(volume.id());
      }
    });
  }

  /// Fails if an origin is missing, has changed or does not answer a read, and blocks if its file
  /// system does.
  void check() throws IOException {
    var hung = volumes.volumesWithHungOrigin();
    for (var path : new TreeSet<>(users.keySet())) {
      var ids = users.getOrDefault(path, Set.of());
      if (isUsed(path, ids)) {
        if (ids.stream().anyMatch(hung::contains)) {
          throw new StorageException.Busy(
              "%s does not respond; check its disk or mount".formatted(path));
        }
        probe(path);
        if (volumes.hasOriginChanged(path)) {
          throw new StorageException.Damaged(
              "%s has changed; put a file with the original content there, and use its volumes again"
                  .formatted(path));
        }
      }
    }
  }

  private boolean isUsed(String path, Set<ThinDeviceId> ids) throws StorageException {
    for (var each = ids.iterator(); each.hasNext(); ) {
      var id = each.next();
      try {
        if (path.equals(volumes.get(id).externalOrigin())) {
          return true;
        }
      } catch (StorageException.NotFound _) {
        // It was deleted.
      }
      each.remove();
    }
    return false;
  }

  /// `statfs` always reaches an NFS or FUSE server, and wakes no disk.
  private static void probe(String path) throws IOException {
    SupervisedComponent.using("the file system of " + path);
    try {
      var _ = Files.getFileStore(Path.of(path)).getUsableSpace();
    } catch (NoSuchFileException _) {
      throw new StorageException.NotFound(
          "%s is missing; mount its disk, or put it back".formatted(path));
    }
  }
}
