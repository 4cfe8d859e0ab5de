package io.lumeo.storage.content;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.problem.RemedyAction;
import org.jspecify.annotations.Nullable;

/// Inspects the file systems of a volume that is served over NBD, by attaching it to a host as a
/// block device. Drivers that cannot read file systems themselves use it.
@FunctionalInterface
public interface VolumeFileSystemInspector {
  /// Refuses every inspection.
  VolumeFileSystemInspector NONE =
      (_, _, _, _) -> {
        throw new StorageException.Unsupported(
            "no host is available to inspect the volumes of this pool",
            RemedyAction.MOUNT_VOLUME
                .of()
                .withInstruction("mount the snapshot with '{command}' and inspect it manually"));
      };

  /// Inspects one volume.
  ///
  /// @param inspection its id, which identifies leftovers on the host after a crash
  /// @param address the NBD URI of the volume, which may be written to
  SnapshotInspectionReport inspect(
      String inspection,
      String address,
      SnapshotInspectionRequest request,
      ProgressMonitor progress)
      throws StorageException;

  /// An inspector for the host on which a driver serves its volumes. Does not contact the host.
  ///
  /// @param destination an `ssh` destination; null for the local host
  default VolumeFileSystemInspector forHost(@Nullable String destination, boolean sudo)
      throws StorageException {
    return this;
  }

  /// Cleans up the host after an interrupted inspection.
  default void removeLeftover(String inspection) throws StorageException {}
}
