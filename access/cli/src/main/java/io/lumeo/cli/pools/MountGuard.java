package io.lumeo.cli.pools;

import io.lumeo.agent.Gate;
import io.lumeo.storage.Change;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// Refuses to delete, shrink, roll back or rename what `volume mount` has mounted. The pool knows
/// only its clients, and after the death of its server not even those; and a mount is found again
/// by the volume's name.
///
/// @param directory of the pool
/// @param next judges what this lets through

public record MountGuard(Path directory, Gate next) implements Gate {
  @Override
  public Verdict judge(StorageSystem system, Change change) throws StorageFailure {
    var uuid =
        switch (change) {
          case Change.Trash c -> c.volume();
          case Change.Delete c -> c.volume();
          case Change.ShrinkVolume c -> c.volume();
          case Change.RollBack c -> c.volume();
          case Change.Rename c -> c.volume();
          default -> null;
        };
    if (uuid != null && MountRecords.mayExist(directory)) {
      var volume = system.outline().volume(uuid);
      if (volume.isPresent()) {
        requireUnmounted(volume.get().name());
      }
    }
    return next.judge(system, change);
  }

  private void requireUnmounted(String name) throws StorageFailure {
    Optional<String> mountPoint;
    try {
      mountPoint = new Mounts(directory, new Tools()).mountPoint(name);
    } catch (IOException e) {
      throw new StorageFailure.Denied(
          "it is not known whether '%s' is mounted: %s".formatted(name, e.getMessage()));
    }
    if (mountPoint.isPresent()) {
      throw new StorageFailure.Busy(
          "'%s' is mounted at %s; unmount it first with 'lumeo volume umount %s'"
              .formatted(name, mountPoint.get(), name));
    }
  }
}
