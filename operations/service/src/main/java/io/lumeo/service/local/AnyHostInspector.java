package io.lumeo.service.local;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.content.Inspection;
import io.lumeo.storage.content.InspectionRequest;
import io.lumeo.storage.content.VolumeInspector;
import org.jspecify.annotations.Nullable;

/// Inspects volumes on this host or on a host that a driver specifies.
record AnyHostInspector(VolumeInspector here, Connections connections) implements VolumeInspector {
  @Override
  public Inspection inspect(
      String inspection, String address, InspectionRequest request, ProgressMonitor progress)
      throws StorageFailure {
    return here.inspect(inspection, address, request, progress);
  }

  @Override
  public VolumeInspector on(@Nullable String destination, boolean sudo) throws StorageFailure {
    return ServedVolumes.seenBy(
        destination == null ? connections.local(sudo) : connections.ssh(destination, sudo), false);
  }

  @Override
  public void removeLeftover(String inspection) throws StorageFailure {
    here.removeLeftover(inspection);
  }
}
