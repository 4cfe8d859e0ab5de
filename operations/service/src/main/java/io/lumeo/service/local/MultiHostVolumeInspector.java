package io.lumeo.service.local;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.content.InspectionReport;
import io.lumeo.storage.content.InspectionRequest;
import io.lumeo.storage.content.VolumeInspector;
import org.jspecify.annotations.Nullable;

/// Inspects volumes on this host or on a host that a driver specifies.
record MultiHostVolumeInspector(VolumeInspector local, HostConnector connections)
    implements VolumeInspector {
  @Override
  public InspectionReport inspect(
      String inspection, String address, InspectionRequest request, ProgressMonitor progress)
      throws StorageSystemException {
    return local.inspect(inspection, address, request, progress);
  }

  @Override
  public VolumeInspector forHost(@Nullable String destination, boolean sudo)
      throws StorageSystemException {
    return NbdVolumeInspector.create(
        destination == null ? connections.local(sudo) : connections.ssh(destination, sudo), false);
  }

  @Override
  public void removeLeftover(String inspection) throws StorageSystemException {
    local.removeLeftover(inspection);
  }
}
