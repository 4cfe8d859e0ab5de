package io.lumeo.lvm;

import io.lumeo.commands.HostCommand;
import io.lumeo.common.DeferredInterrupt;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.lvm.inspection.ContentInspection;
import io.lumeo.lvm.inspection.DiskContent;
import io.lumeo.lvm.inspection.PrivateMount;
import io.lumeo.lvm.inventory.BlockProbe;
import io.lumeo.lvm.inventory.CryptMapping;
import io.lumeo.lvm.plan.EncryptionPlans;
import io.lumeo.lvm.plan.Step;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.content.InspectionReport;
import io.lumeo.storage.content.InspectionRequest;
import java.nio.file.Path;
import java.util.List;

/// Inspects the file systems on any block device of a host.
///
/// @param directory the private mount point; created for the inspection and removed after it
public record DeviceInspection(HostCommands host, Path directory) {

  /// Locates the key file of an encrypted device.
  @FunctionalInterface
  interface KeyFile {
    /// Returns the key file's path on the host.
    ///
    /// @throws StorageSystemException if the path is unknown
    String path() throws StorageSystemException;
  }

  /// Inspects an unencrypted device.
  ///
  /// @param writeable whether the device may be modified, as a temporary clone may
  /// @throws StorageSystemException.Unsupported if the device is encrypted
  public InspectionReport inspect(
      String device, boolean writeable, InspectionRequest request, ProgressMonitor progress)
      throws StorageSystemException {
    return inspect(
        device,
        () -> {
          throw new StorageSystemException.Unsupported(
              "cannot inspect an encrypted device; unlock it where it is attached and"
                  + " inspect it manually");
        },
        writeable,
        request,
        progress);
  }

  /// Inspects a device, through a temporary dm-crypt mapping if it is encrypted. The mapping has
  /// its own name, since the origin with the same uuid is unlocked too.
  ///
  /// @param keyFile called only if the device is encrypted
  InspectionReport inspect(
      String device,
      KeyFile keyFile,
      boolean writeable,
      InspectionRequest request,
      ProgressMonitor progress)
      throws StorageSystemException {
    var probe = BlockProbe.one(host, device);
    if (!probe.type().equals(FileSystemInfo.ENCRYPTED)) {
      return inspect(DiskContent.of(host, device, probe, writeable), request, progress);
    }
    var option = writeable ? "" : "--readonly";
    host.expectSuccess(
        HostCommand.of(EncryptionPlans.opening(device, keyFile.path(), unlockedName(), option))
            .withTimeout(Step.SHORT));
    try {
      var inside = CryptMapping.path(unlockedName());
      var contents = DiskContent.of(host, inside, BlockProbe.one(host, inside), writeable);
      return inspect(contents, request, progress);
    } finally {
      lock();
    }
  }

  private InspectionReport inspect(
      List<DiskContent> contents, InspectionRequest request, ProgressMonitor progress)
      throws StorageSystemException {
    try (var place = PrivateMount.open(host, directory)) {
      return new ContentInspection(host, contents, place, progress).inspect(request);
    }
  }

  private String unlockedName() {
    return "lumeo-verify-" + directory.getFileName();
  }

  private void lock() throws StorageSystemException {
    try (var _ = DeferredInterrupt.begin()) {
      host.expectSuccess(HostCommand.of(EncryptionPlans.closing(unlockedName())).withTimeout(Step.SHORT));
    }
  }

  /// Cleans up after an interrupted inspection.
  ///
  /// @throws StorageSystemException if a command cannot run or the dm-crypt mapping cannot be closed
  public void removeLeftover() throws StorageSystemException {
    new PrivateMount(host, directory).close();
    if (host.run(HostCommand.of("test", "-b", CryptMapping.path(unlockedName()))).succeeded()) {
      lock();
    }
  }
}
