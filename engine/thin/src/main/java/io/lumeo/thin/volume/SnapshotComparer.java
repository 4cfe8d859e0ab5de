package io.lumeo.thin.volume;

import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.StorageException;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Lists the ranges in which a snapshot differs from another, or from its own state at creation.
/// Thread-safe.
final class SnapshotComparer {
  private final VolumeRegistry registry;

  SnapshotComparer(VolumeRegistry registry) {
    this.registry = registry;
  }

  void changes(String snapshot, @Nullable String since, long begin, ExtentVisitor visitor)
      throws IOException {
    var newer = requireSnapshot(snapshot);
    if (since == null) {
      try (var device = registry.open(newer.id())) {
        device.changes(null, begin, visitor);
      }
      return;
    }
    var older = requireSnapshot(since);
    if (!Objects.equals(newer.externalOrigin(), older.externalOrigin())
        || !Objects.equals(digestOf(newer), digestOf(older))) {
      throw new StorageException.InvalidArgument(
          ("cannot compare '%s' and '%s': they have different external origins; request the"
                  + " full content of '%s' instead")
              .formatted(snapshot, since, snapshot));
    }
    try (var device = registry.open(newer.id());
        var other = registry.open(older.id())) {
      device.changes(other, begin, visitor);
    }
  }

  private @Nullable String digestOf(ThinVolume snapshot) throws IOException {
    return registry.withExternalOrigin(snapshot.id(), (volume, _) -> volume).originDigest();
  }

  void unmodified(String snapshot, ExtentVisitor visitor) throws IOException {
    try (var device = registry.open(requireSnapshot(snapshot).id())) {
      device.mappedBefore(registry.settledTime(device.id()), visitor);
    }
  }

  private ThinVolume requireSnapshot(String name) throws StorageException {
    var volume = registry.get(name);
    if (!volume.isSnapshot()) {
      throw new StorageException.InvalidArgument(
          "'%s' is not a snapshot and could change during the comparison; take a snapshot of it"
              .formatted(name));
    }
    return volume;
  }
}
