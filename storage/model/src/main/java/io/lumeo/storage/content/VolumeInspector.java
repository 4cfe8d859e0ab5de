package io.lumeo.storage.content;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.StorageFailure;
import org.jspecify.annotations.Nullable;

/// Inspects the file systems of a volume that is served over NBD, by attaching it to a host as a
/// block device. Drivers that cannot read file systems themselves use it.
@FunctionalInterface
public interface VolumeInspector {
  /// Refuses every inspection.
  VolumeInspector NONE =
      (_, _, _, _) -> {
        throw new StorageFailure.Unsupported(
            "no host is available to inspect the volumes of this pool",
            RemedyAction.MOUNT_VOLUME
                .of()
                .withInstruction("mount the snapshot with '{command}' and inspect it manually"));
      };

  /// Inspects one volume.
  ///
  /// @param inspection its id, which identifies leftovers on the host after a crash
  /// @param address the NBD URI of the volume, which may be written to
  /// @throws StorageFailure if the volume cannot be attached or inspected
  Inspection inspect(
      String inspection, String address, InspectionRequest request, ProgressMonitor progress)
      throws StorageFailure;

  /// An inspector for the host on which a driver serves its volumes. Does not contact the host.
  ///
  /// @param destination an `ssh` destination; null for the local host
  /// @throws StorageFailure if the destination is invalid
  default VolumeInspector on(@Nullable String destination, boolean sudo) throws StorageFailure {
    return this;
  }

  /// Cleans up the host after an interrupted inspection.
  ///
  /// @throws StorageFailure if the cleanup fails
  default void removeLeftover(String inspection) throws StorageFailure {}
}
