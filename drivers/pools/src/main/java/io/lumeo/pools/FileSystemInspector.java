package io.lumeo.pools;

import io.lumeo.block.BlockDevice;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.content.InspectionReport;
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

  /// Inspects one volume.
  ///
  /// @param inspection the inspection name, which identifies leftovers if the process is killed
  /// @param device the volume; only read, and closed by the caller
  /// @throws StorageSystemException if the inspection is unsupported or fails
  /// @throws IOException if the device cannot be accessed
  InspectionReport inspect(
      String inspection, BlockDevice device, InspectionRequest request, ProgressMonitor progress)
      throws StorageSystemException, IOException;

  /// Removes what an interrupted inspection has left on the host.
  ///
  /// @throws StorageSystemException if the cleanup fails
  default void removeLeftover(String inspection) throws StorageSystemException {}
}
