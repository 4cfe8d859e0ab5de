package io.lumeo.lvm;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.DeferredInterrupt;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.lvm.inspection.DiskContentType;
import io.lumeo.lvm.inspection.FileSystemContentVerifier;
import io.lumeo.lvm.inspection.PrivateMount;
import io.lumeo.lvm.inventory.BlkidResult;
import io.lumeo.lvm.inventory.CryptMapping;
import io.lumeo.lvm.plan.EncryptionPlanner;
import io.lumeo.lvm.plan.LvmPlanStep;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import java.nio.file.Path;
import java.util.List;

/// Inspects the file systems on any block device of a host.
///
/// @param directory the private mount point; created for the inspection and removed after it
public record DeviceFileSystemInspector(HostCommandRunner host, Path directory) {

  /// Locates the key file of an encrypted device.
  @FunctionalInterface
  interface KeyFileResolver {
    /// Returns the key file's path on the host.
    ///
    /// @throws StorageException if the path is unknown
    String path() throws StorageException;
  }

  /// Whether a device has a LUKS header.
  public static boolean isEncrypted(HostCommandRunner host, String device) throws StorageException {
    return BlkidResult.probe(host, device).type().equals(FileSystemInfo.ENCRYPTED);
  }

  /// Whether a device or file is a physical volume, or a member of a RAID.
  public static boolean isMemberDevice(HostCommandRunner host, String device)
      throws StorageException {
    return BlkidResult.probe(host, device).usage().equals("raid");
  }

  /// Inspects an unencrypted device.
  ///
  /// @param writable whether the device may be modified, as a temporary clone may
  /// @throws StorageException.Unsupported if the device is encrypted
  public SnapshotInspectionReport inspect(
      String device, boolean writable, SnapshotInspectionRequest request, ProgressMonitor progress)
      throws StorageException {
    return inspect(
        device,
        () -> {
          throw new StorageException.Unsupported(
              "cannot inspect an encrypted device; unlock it where it is attached and"
                  + " inspect it manually");
        },
        writable,
        request,
        progress);
  }

  /// Inspects a device, through a temporary dm-crypt mapping if it is encrypted. The mapping has
  /// its own name, since the origin with the same uuid is unlocked too.
  ///
  /// @param keyFile called only if the device is encrypted
  SnapshotInspectionReport inspect(
      String device,
      KeyFileResolver keyFile,
      boolean writable,
      SnapshotInspectionRequest request,
      ProgressMonitor progress)
      throws StorageException {
    var probe = BlkidResult.probe(host, device);
    if (!probe.type().equals(FileSystemInfo.ENCRYPTED)) {
      return inspect(DiskContentType.of(host, device, probe, writable), request, progress);
    }
    var option = writable ? "" : "--readonly";
    host.expectSuccess(
        HostCommand.of(EncryptionPlanner.openCommand(device, keyFile.path(), mappingName(), option))
            .withTimeout(LvmPlanStep.SHORT_TIMEOUT));
    try {
      var inside = CryptMapping.path(mappingName());
      var contents = DiskContentType.of(host, inside, BlkidResult.probe(host, inside), writable);
      return inspect(contents, request, progress);
    } finally {
      lock();
    }
  }

  private SnapshotInspectionReport inspect(
      List<DiskContentType> contents, SnapshotInspectionRequest request, ProgressMonitor progress)
      throws StorageException {
    try (var mount = PrivateMount.open(host, directory)) {
      return new FileSystemContentVerifier(host, contents, mount, progress).inspect(request);
    }
  }

  private String mappingName() {
    return "lumeo-verify-" + directory.getFileName();
  }

  private void lock() throws StorageException {
    try (var _ = DeferredInterrupt.begin()) {
      host.expectSuccess(
          HostCommand.of(EncryptionPlanner.closeCommand(mappingName()))
              .withTimeout(LvmPlanStep.SHORT_TIMEOUT));
    }
  }

  /// Cleans up after an interrupted inspection.
  public void removeLeftover() throws StorageException {
    new PrivateMount(host, directory).close();
    if (host.run(HostCommand.of("test", "-b", CryptMapping.path(mappingName()))).succeeded()) {
      lock();
    }
  }
}
