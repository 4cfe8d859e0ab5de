package io.lumeo.pools;

import io.lumeo.block.BlockDevice;
import io.lumeo.storage.Inspection;
import io.lumeo.storage.InspectionRequest;
import io.lumeo.storage.Progress;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.VolumeInspector;
import java.io.IOException;

/// A [VolumeInspector] that may also look into the volumes of a pool that nobody serves.
@FunctionalInterface
public interface FileSystemInspector extends VolumeInspector {
  /// Nobody looks into any. No lambda, for the reason that [Serving#NOBODY] is none.
  FileSystemInspector NONE =
      new FileSystemInspector() {
        @Override
        public Inspection inspect(
            String inspection, String address, InspectionRequest request, Progress progress)
            throws StorageFailure {
          throw new StorageFailure.Unsupported(
              "no host looks into the volumes of this pool; mount the snapshot with 'lumeo volume mount' and look yourself");
        }
      };

  /// Looks into a volume that has no address. By default that is refused.
  ///
  /// @param device the volume, which the caller closes; it may be written to
  default Inspection inspectUnserved(
      String inspection, BlockDevice device, InspectionRequest request, Progress progress)
      throws StorageFailure, IOException {
    throw PoolInspections.notServed();
  }
}
