package io.lumeo.pools;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import java.io.IOException;

/// Inspects the file systems on a volume that this process has open.
@FunctionalInterface
public interface FileSystemInspector {
  /// Refuses every inspection.
  FileSystemInspector NONE =
      (inspection, _, request, progress) ->
          VolumeFileSystemInspector.NONE.inspect(inspection, "", request, progress);

  /// Inspects one volume.
  ///
  /// @param inspection the inspection name, which identifies leftovers if the process is killed
  /// @param device the volume; only read, and closed by the caller
  /// @throws StorageException if the inspection is unsupported or fails
  SnapshotInspectionReport inspect(
      String inspection,
      BlockDevice device,
      SnapshotInspectionRequest request,
      ProgressMonitor progress)
      throws IOException;

  /// Removes what an interrupted inspection has left on the host.
  default void removeLeftover(String inspection) throws StorageException {}
}
