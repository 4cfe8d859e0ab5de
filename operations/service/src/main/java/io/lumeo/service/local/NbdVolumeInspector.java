package io.lumeo.service.local;

import io.lumeo.commands.CommandRunner;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.lvm.DeviceFileSystemInspector;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import java.nio.file.Path;

/// Attaches NBD volumes as block devices of this host to inspect them.
///
/// @param directory of inspections: each has a directory for its mounts there, and one for its
///   device
public record NbdVolumeInspector(HostCommandRunner host, Path directory)
    implements VolumeFileSystemInspector {

  /// Creates an inspector that runs these commands.
  ///
  /// @param throughHelper whether the root helper runs them; it mounts in its own directory
  public static NbdVolumeInspector create(CommandRunner commands, boolean throughHelper) {
    var rules = throughHelper ? LvmDriverConfig.forHelper() : LvmDriverConfig.defaults();
    return new NbdVolumeInspector(new HostCommandRunner(commands), rules.runtimeDirectory());
  }

  @Override
  public SnapshotInspectionReport inspect(
      String inspection,
      String address,
      SnapshotInspectionRequest request,
      ProgressMonitor progress)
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

  private DeviceFileSystemInspector deviceInspection(String inspection) {
    return new DeviceFileSystemInspector(host, directory.resolve(inspection));
  }

  private Path deviceDirectory(String inspection) {
    return directory.resolve(inspection + "-volume");
  }
}
