package io.lumeo.pools;

import io.lumeo.block.BlockDevice;
import io.lumeo.common.Progress;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.content.Inspection;
import io.lumeo.storage.content.InspectionRequest;
import io.lumeo.storage.content.VolumeInspector;
import java.io.IOException;

/// Inspects the file systems on a volume that this process has open.
@FunctionalInterface
public interface FileSystemInspector {
  /// Refuses every inspection.
  FileSystemInspector NONE =
      (inspection, _, request, progress) ->
          VolumeInspector.NONE.inspect(inspection, "", request, progress);

  /// Looks into one volume.
  ///
  /// @param inspection its name: what one that was killed leaves on the host goes by it
  /// @param device the volume, which the caller closes; it is only read
  Inspection inspect(
      String inspection, BlockDevice device, InspectionRequest request, Progress progress)
      throws StorageFailure, IOException;

  /// Removes what an interrupted inspection has left on the host.
  default void removeLeftover(String inspection) throws StorageFailure {}
}
