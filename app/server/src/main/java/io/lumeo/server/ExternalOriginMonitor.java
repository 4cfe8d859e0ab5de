package io.lumeo.server;

import io.lumeo.block.StorageException;
import io.lumeo.common.supervisor.SupervisedComponent;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.volume.OriginFingerprint;
import io.lumeo.thin.volume.ThinVolume;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BinaryOperator;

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
      var using = volumesWithOrigin(path, ids);
      if (using.isEmpty()) {
        continue;
      }
      if (ids.stream().anyMatch(hung::contains)) {
        throw new StorageException.Busy(
            "%s does not respond; check its disk or mount".formatted(path));
      }
      probe(path);
      for (var volume : using) {
        if (volumes.hasOriginChanged(volume)) {
          throw new StorageException.Damaged(
              "%s has changed since %s was created from it; put the original content back"
                  .formatted(path, volume.name()));
        }
      }
    }
  }

  /// Returns the oldest volume of each content that the path has had.
  private Collection<ThinVolume> volumesWithOrigin(String path, Set<ThinDeviceId> ids)
      throws StorageException {
    var byContent = new LinkedHashMap<Optional<String>, ThinVolume>();
    for (var each = ids.iterator(); each.hasNext(); ) {
      try {
        var volume = volumes.get(each.next());
        if (path.equals(volume.externalOrigin())) {
          byContent.merge(
              Optional.ofNullable(volume.originFingerprint()).map(OriginFingerprint::digest),
              volume,
              BinaryOperator.minBy(Comparator.comparing(ThinVolume::createdAt)));
          continue;
        }
      } catch (StorageException.NotFound _) {
        // It was deleted.
      }
      each.remove();
    }
    return byContent.values();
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
