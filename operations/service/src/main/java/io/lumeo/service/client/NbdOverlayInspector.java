package io.lumeo.service.client;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.block.OverlayDevice;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.nbd.server.TemporaryNbdServer;
import io.lumeo.pools.FileSystemInspector;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import java.io.IOException;

/// Serves a volume on a private Unix socket while `host` inspects it. The host's writes, such as a
/// log replay, go to a temporary file, so an inspection uses no pool space.
///
/// @param scratchBytes the maximum that the host may write
public record NbdOverlayInspector(VolumeFileSystemInspector host, long scratchBytes)
    implements FileSystemInspector {

  /// Creates an inspector with space for the largest XFS log, 2 GiB.
  public NbdOverlayInspector(VolumeFileSystemInspector host) {
    this(host, 2L << 30);
  }

  @Override
  public SnapshotInspectionReport inspect(
      String inspection,
      BlockDevice device,
      SnapshotInspectionRequest request,
      ProgressMonitor progress)
      throws IOException {
    try (var scratch = createTemporary(() -> FileDevice.createTemporary(scratchBytes));
        var overlay = new OverlayDevice(device, scratch);
        var server = createTemporary(() -> TemporaryNbdServer.start(overlay))) {
      var result = host.inspect(inspection, server.address(), request, progress);
      // In either case the host saw an I/O error and would report a healthy volume as damaged.
      if (overlay.baseFailure().isPresent()) {
        throw overlay.baseFailure().get();
      }
      if (overlay.scratchFailure().isPresent()) {
        throw outOfSpace(overlay.scratchFailure().get());
      }
      return result;
    }
  }

  private interface ResourceFactory<T> {
    T create() throws IOException;
  }

  /// Creates a resource that needs temporary files. A failure is not attributed to the pool.
  private static <T> T createTemporary(ResourceFactory<T> factory) throws StorageException {
    try {
      return factory.create();
    } catch (IOException e) {
      throw outOfSpace(e);
    }
  }

  private static StorageException outOfSpace(IOException cause) {
    return new StorageException.OutOfSpace(
        ("cannot write the inspection's temporary files: %s; free space in the temporary"
                + " directory, or inspect a clone manually")
            .formatted(cause.getMessage()));
  }

  @Override
  public void removeLeftover(String inspection) throws StorageException {
    host.removeLeftover(inspection);
  }
}
