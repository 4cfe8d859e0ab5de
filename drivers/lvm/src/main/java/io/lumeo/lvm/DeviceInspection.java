package io.lumeo.lvm;

import io.lumeo.commands.Command;
import io.lumeo.common.DeferredInterrupt;
import io.lumeo.common.Progress;
import io.lumeo.lvm.inspection.ContentInspection;
import io.lumeo.lvm.inspection.DiskContent;
import io.lumeo.lvm.inspection.PrivateMount;
import io.lumeo.lvm.inventory.BlockProbe;
import io.lumeo.lvm.inventory.CryptMapping;
import io.lumeo.lvm.plan.EncryptionPlans;
import io.lumeo.lvm.plan.Step;
import io.lumeo.storage.FileSystem;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.content.Inspection;
import io.lumeo.storage.content.InspectionRequest;
import java.nio.file.Path;
import java.util.List;

/// Inspects the file systems on any block device of a host.
///
/// @param directory the private mount point; created for the inspection and removed after it
public record DeviceInspection(HostCommands host, Path directory) {

  /// Knows where the key of an encrypted device is.
  @FunctionalInterface
  interface KeyFile {
    /// Its path on the host.
    ///
    /// @throws StorageFailure if it is not known
    String path() throws StorageFailure;
  }

  /// Inspects it.
  ///
  /// @param writeable whether the device may be written to, as a throw-away clone may
  /// @throws StorageFailure.Unsupported if it is encrypted
  public Inspection inspect(
      String device, boolean writeable, InspectionRequest request, Progress progress)
      throws StorageFailure {
    return inspect(
        device,
        () -> {
          throw new StorageFailure.Unsupported(
              "it is encrypted, so Lumeo cannot look into it; unlock it where it is attached and look yourself");
        },
        writeable,
        request,
        progress);
  }

  /// Inspects it; if encrypted, through a private temporary dm-crypt mapping. That has its own
  /// name, since the origin with the same uuid is unlocked too.
  ///
  /// @param keyFile asked when it is encrypted
  Inspection inspect(
      String device,
      KeyFile keyFile,
      boolean writeable,
      InspectionRequest request,
      Progress progress)
      throws StorageFailure {
    var probe = BlockProbe.one(host, device);
    if (!probe.type().equals(FileSystem.ENCRYPTED)) {
      return inspect(DiskContent.of(host, device, probe, writeable), request, progress);
    }
    var option = writeable ? "" : "--readonly";
    host.expectSuccess(
        Command.of(EncryptionPlans.opening(device, keyFile.path(), unlockedName(), option))
            .within(Step.SHORT));
    try {
      var inside = CryptMapping.path(unlockedName());
      var contents = DiskContent.of(host, inside, BlockProbe.one(host, inside), writeable);
      return inspect(contents, request, progress);
    } finally {
      lock();
    }
  }

  private Inspection inspect(
      List<DiskContent> contents, InspectionRequest request, Progress progress)
      throws StorageFailure {
    try (var place = PrivateMount.open(host, directory)) {
      return new ContentInspection(host, contents, place, progress).inspect(request);
    }
  }

  private String unlockedName() {
    return "lumeo-verify-" + directory.getFileName();
  }

  private void lock() throws StorageFailure {
    try (var _ = DeferredInterrupt.begin()) {
      host.expectSuccess(Command.of(EncryptionPlans.closing(unlockedName())).within(Step.SHORT));
    }
  }

  /// Cleans up after an interrupted inspection.
  public void removeLeftover() throws StorageFailure {
    new PrivateMount(host, directory).close();
    if (host.run(Command.of("test", "-b", CryptMapping.path(unlockedName()))).succeeded()) {
      lock();
    }
  }
}
