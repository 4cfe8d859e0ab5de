package io.lumeo.pools;

import io.lumeo.block.BlockDevice;
import io.lumeo.storage.Inspection;
import io.lumeo.storage.InspectionRequest;
import io.lumeo.storage.Progress;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;

/// Inspects the file systems of served volumes. A pool sees only bytes, so this takes a host that
/// attaches the volume as a block device.
@FunctionalInterface
public interface FileSystemInspector {
  /// Nobody looks into any.
  FileSystemInspector NONE =
      (_, _, _, _) -> {
        throw new StorageFailure.Unsupported(
            "no host looks into the volumes of this pool; mount the snapshot with 'lumeo volume mount' and look yourself");
      };

  /// Looks into one volume.
  ///
  /// @param inspection its name: what one that was killed leaves on the host goes by it
  /// @param address where the volume is served, as NBD clients write it; it may be written to
  Inspection inspect(
      String inspection, String address, InspectionRequest request, Progress progress)
      throws StorageFailure;

  /// Looks into a volume that has no address. By default that is refused.
  ///
  /// @param device the volume, which the caller closes; it may be written to
  default Inspection inspectUnserved(
      String inspection, BlockDevice device, InspectionRequest request, Progress progress)
      throws StorageFailure, IOException {
    throw PoolInspections.notServed();
  }

  /// Removes what an interrupted inspection has left on the host.
  default void removeLeftover(String inspection) throws StorageFailure {}
}
