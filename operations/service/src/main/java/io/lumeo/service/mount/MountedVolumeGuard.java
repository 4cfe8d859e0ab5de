package io.lumeo.service.mount;

import io.lumeo.agent.change.AdmissionCheck;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// An admission check that rejects deleting, shrinking, rolling back or renaming a volume mounted
/// with `volume mount`. The pool knows only its clients, and not even those after a server crash;
/// mount records are keyed by volume name.
///
/// @param directory the pool directory
/// @param next the check to run afterward
public record MountedVolumeGuard(Path directory, AdmissionCheck next) implements AdmissionCheck {
  /// Creates a guard with no further admission check.
  public MountedVolumeGuard(Path directory) {
    this(directory, (_, _) -> new Allowed());
  }

  /// Puts this guard in front of `next` if the system has a `directory`.
  public static AdmissionCheck of(Optional<Path> directory, AdmissionCheck next) {
    return directory.<AdmissionCheck>map(pool -> new MountedVolumeGuard(pool, next)).orElse(next);
  }

  @Override
  public Verdict check(StorageSystem system, Change change) throws StorageSystemException {
    List<String> uuids =
        switch (change) {
          case Change.Trash c -> List.of(c.volume());
          case Change.Delete c -> List.of(c.volume());
          case Change.ShrinkVolume c -> List.of(c.volume());
          case Change.RollBack c ->
              c.keepSnapshot() ? List.of(c.volume()) : List.of(c.volume(), c.snapshot());
          case Change.Rename c -> List.of(c.volume());
          default -> List.of();
        };
    if (!uuids.isEmpty() && MountRecordStore.mayExist(directory)) {
      var names = new VolumeNameResolver(system.basicInventory());
      for (var volume : names.inventory().volumes()) {
        if (uuids.contains(volume.uuid())) {
          var snapshot = names.ownerName(volume).map(owner -> owner + "@" + volume.name());
          requireUnmounted(
              volume.storedName(),
              MountRecord.displayName(volume.storedName(), snapshot.orElse(null)));
          var origin = names.anyOrigin(volume);
          if (volume.isSnapshot() && origin.isPresent()) {
            requireUnmounted(origin.get().name() + "@" + volume.name());
          }
        }
      }
    }
    if (change instanceof Change.SendPoolMessage message && MountRecordStore.mayExist(directory)) {
      for (var volume : system.basicInventory().volumes()) {
        // A message names the device by its number, which only the details have.
        if (mountPoint(volume.storedName()).isPresent()
            && system.details(volume.uuid()).get("id") instanceof Number id
            && message.deletes(id.longValue())) {
          requireUnmounted(volume.storedName());
        }
      }
    }
    return next.check(system, change);
  }

  private void requireUnmounted(String name) throws StorageSystemException {
    requireUnmounted(name, name);
  }

  private void requireUnmounted(String key, String name) throws StorageSystemException {
    var mountPoint = mountPoint(key);
    if (mountPoint.isPresent()) {
      throw new StorageSystemException.Busy(
          "'%s' is mounted at %s".formatted(name, mountPoint.get()),
          VolumeMounter.unmountRemedy(name, directory)
              .withInstruction("unmount it first with '{command}'"));
    }
  }

  private Optional<String> mountPoint(String name) throws StorageSystemException {
    try {
      return new VolumeMounter(directory).mountPoint(name);
    } catch (IOException e) {
      throw new StorageSystemException.Denied(
          "cannot determine whether '%s' is mounted: %s".formatted(name, e.getMessage()));
    }
  }
}
