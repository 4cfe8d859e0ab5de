package io.lumeo.service.local;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.host.TemporaryMount;
import io.lumeo.lvm.DeviceFileSystemInspector;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Attaches NBD volumes as block devices of this host to inspect them.
///
/// @param directory of inspections: each has a directory for its mounts there, and one for its
///   device
/// @param canDecrypt whether this process is root on that host, and so can use its keys
public record NbdVolumeInspector(HostCommandRunner host, Path directory, boolean canDecrypt)
    implements VolumeFileSystemInspector {

  /// Creates an inspector that runs these commands.
  ///
  /// @param throughHelper whether the root helper runs them; it mounts in its own directory
  public static NbdVolumeInspector create(CommandRunner commands, boolean throughHelper) {
    var rules = throughHelper ? LvmDriverConfig.forHelper() : LvmDriverConfig.defaults();
    return new NbdVolumeInspector(
        new HostCommandRunner(commands),
        rules.runtimeDirectory(),
        !throughHelper
            && TrustedDirectory.callerIsRoot()
            && commands.host().equals(LocalCommandRunner.direct().host()));
  }

  @Override
  public SnapshotInspectionReport inspect(
      String inspection,
      String address,
      SnapshotInspectionRequest request,
      ProgressMonitor progress)
      throws StorageException {
    try (var volume =
            AttachedVolume.attach(
                host, deviceDirectory(inspection), address, request.sectorBytes());
        var plaintext = decrypt(Path.of(volume.device()), request.snapshot())) {
      var device = plaintext == null ? volume.device() : plaintext.device().toString();
      return deviceInspection(inspection).inspect(device, true, request, progress);
    } catch (IOException e) {
      throw StorageException.from("decrypt the snapshot", e);
    }
  }

  /// Returns null if the device is to be inspected as it is.
  private @Nullable TemporaryMount decrypt(Path device, String name) throws IOException {
    if (!canDecrypt || !DeviceFileSystemInspector.isEncrypted(host, device.toString())) {
      return null;
    }
    try {
      return TemporaryMount.decrypt(device, name);
    } catch (StorageException.Denied | StorageException.InvalidArgument noKey) {
      throw new StorageException.Unsupported(
          "cannot inspect an encrypted device: " + noKey.getMessage());
    }
  }

  @Override
  public void removeLeftover(String inspection) throws StorageException {
    deviceInspection(inspection).removeLeftover();
    if (canDecrypt) {
      try {
        TemporaryMount.removeLeftovers();
      } catch (IOException e) {
        throw StorageException.withContext("detach the devices of an interrupted inspection", e);
      }
    }
    AttachedVolume.removeLeftover(host, deviceDirectory(inspection));
  }

  private DeviceFileSystemInspector deviceInspection(String inspection) {
    return new DeviceFileSystemInspector(host, directory.resolve(inspection));
  }

  private Path deviceDirectory(String inspection) {
    return directory.resolve(inspection + "-volume");
  }
}
