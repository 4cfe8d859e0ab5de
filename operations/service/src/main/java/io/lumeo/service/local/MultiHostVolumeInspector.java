package io.lumeo.service.local;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.service.environment.HostConnector;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import org.jspecify.annotations.Nullable;

/// Inspects volumes on this host or on a host that a driver specifies.
record MultiHostVolumeInspector(VolumeFileSystemInspector local, HostConnector connections)
    implements VolumeFileSystemInspector {
  @Override
  public SnapshotInspectionReport inspect(
      String inspection,
      String address,
      SnapshotInspectionRequest request,
      ProgressMonitor progress)
      throws StorageException {
    return local.inspect(inspection, address, request, progress);
  }

  @Override
  public VolumeFileSystemInspector forHost(@Nullable String destination, boolean sudo)
      throws StorageException {
    return NbdVolumeInspector.create(
        destination == null ? connections.local(sudo) : connections.ssh(destination, sudo), false);
  }

  @Override
  public void removeLeftover(String inspection) throws StorageException {
    local.removeLeftover(inspection);
  }
}
