package io.lumeo.storage.content;

import io.lumeo.common.Progress;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.StorageFailure;
import org.jspecify.annotations.Nullable;

/// Inspects the file systems of a volume that is served over NBD. A system that sees only bytes
/// needs this host for it, which attaches the volume as a block device.
@FunctionalInterface
public interface VolumeInspector {
  /// Refuses every inspection.
  VolumeInspector NONE =
      (_, _, _, _) -> {
        throw new StorageFailure.Unsupported(
            "no host looks into the volumes of this pool",
            RemedyAction.MOUNT_VOLUME
                .of()
                .withInstruction("mount the snapshot with '{command}' and look yourself"));
      };

  /// Looks into one volume.
  ///
  /// @param inspection its name: what one that was killed leaves on the host goes by it
  /// @param address where the volume is served, as NBD clients write it; it may be written to
  Inspection inspect(
      String inspection, String address, InspectionRequest request, Progress progress)
      throws StorageFailure;

  /// The same on the host where a driver serves its volumes. Nothing is asked of it yet.
  ///
  /// @param destination as `ssh` knows the host; null for this one
  /// @throws StorageFailure if that is no name of a host
  default VolumeInspector on(@Nullable String destination, boolean sudo) throws StorageFailure {
    return this;
  }

  /// Removes what an interrupted inspection has left on the host.
  default void removeLeftover(String inspection) throws StorageFailure {}
}
