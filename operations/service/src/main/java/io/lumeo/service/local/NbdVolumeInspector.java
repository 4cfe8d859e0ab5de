package io.lumeo.service.local;

import io.lumeo.commands.CommandRunner;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.lvm.DeviceInspector;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.content.InspectionReport;
import io.lumeo.storage.content.InspectionRequest;
import io.lumeo.storage.content.VolumeInspector;
import java.nio.file.Path;

/// Attaches NBD volumes as block devices of this host to inspect them.
///
/// @param directory of inspections: each has a directory for its mounts there, and one for its
///   device
public record NbdVolumeInspector(HostCommandRunner host, Path directory)
    implements VolumeInspector {

  /// Creates an inspector that runs these commands.
  ///
  /// @param throughHelper whether the root helper runs them; it mounts in its own directory
  public static NbdVolumeInspector create(CommandRunner commands, boolean throughHelper) {
    var rules = throughHelper ? LvmDriverConfig.forHelper() : LvmDriverConfig.defaults();
    return new NbdVolumeInspector(new HostCommandRunner(commands), rules.runtimeDirectory());
  }

  @Override
  public InspectionReport inspect(
      String inspection, String address, InspectionRequest request, ProgressMonitor progress)
      throws StorageSystemException {
    try (var volume =
        AttachedVolume.attach(host, deviceDirectory(inspection), address, request.sectorBytes())) {
      return deviceInspection(inspection).inspect(volume.device(), true, request, progress);
    }
  }

  @Override
  public void removeLeftover(String inspection) throws StorageSystemException {
    deviceInspection(inspection).removeLeftover();
    AttachedVolume.removeLeftover(host, deviceDirectory(inspection));
  }

  private DeviceInspector deviceInspection(String inspection) {
    return new DeviceInspector(host, directory.resolve(inspection));
  }

  private Path deviceDirectory(String inspection) {
    return directory.resolve(inspection + "-volume");
  }
}
