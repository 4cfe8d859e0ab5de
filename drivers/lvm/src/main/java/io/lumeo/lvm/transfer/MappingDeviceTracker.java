package io.lumeo.lvm.transfer;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.DeferredInterrupt;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PoolLockManager;
import io.lumeo.storage.plan.StateFileWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// Tracks open [ExtentMappingDevice] by a marker file and a lock each, so that devices of killed
/// processes are found and removed: they would invisibly keep a snapshot open.
///
/// @param markerDirectory the directory of the markers, each named as its device and naming the
///   volume to deactivate afterwards
public record MappingDeviceTracker(
    HostCommandRunner host,
    Path markerDirectory,
    PoolLockManager locks,
    VolumeActivator activator) {
  private static final String PREFIX = "lumeo-parts-";

  /// A volume that is active only while parts of it are open.
  ///
  /// @param group the uuid of its group
  public record InactiveVolume(String group, String uuid) {}

  /// Activates or deactivates a volume.
  @FunctionalInterface
  public interface VolumeActivator {
    /// Sets the activation state.
    ///
    /// @throws StorageException if LVM cannot change it
    void setActive(InactiveVolume volume, boolean active) throws StorageException;
  }

  /// Opens extents of a volume as one device, activating the volume if needed.
  public VolumeRangeChannel open(
      PlanId id,
      String device,
      Optional<InactiveVolume> inactive,
      List<VolumeRange> parts,
      boolean writable)
      throws StorageException {
    var name = PREFIX + id.text().toLowerCase(Locale.ROOT);
    var held = locks.acquire(name, "parts of " + device);
    ExtentMappingDevice.Cleanup cleanup =
        () -> {
          try (held) {
            release(name);
          }
        };
    try {
      writeMarker(name, inactive);
      if (inactive.isPresent()) {
        activator.setActive(inactive.get(), true);
      }
      if (inactive.isEmpty() && !writable) {
        createOnActive(name, device, parts);
      } else {
        ExtentMappingDevice.create(host, name, device, parts, writable);
      }
      return new ExtentMappingDevice(host, name, VolumeRange.totalBytes(parts), cleanup);
    } catch (StorageException e) {
      // A cleanup failure is suppressed; the marker stays for the next caller.
      try (cleanup) {
        throw e;
      }
    }
  }

  /// The device mapper cannot map a volume that is mounted, but it can map a loop device on it.
  /// Direct I/O bypasses the buffers that the file system has changed in memory.
  private void createOnActive(String name, String device, List<VolumeRange> parts)
      throws StorageException {
    try {
      ExtentMappingDevice.create(host, name, device, parts, false);
    } catch (StorageException.CommandFailed direct) {
      try (var _ = DeferredInterrupt.begin()) {
        var sectorBytes = host.expectSuccess(HostCommand.of("blockdev", "--getss", device)).strip();
        var loop =
            host.expectSuccess(
                    HostCommand.of(
                        "losetup",
                        "--find",
                        "--show",
                        "--read-only",
                        "--direct-io=on",
                        "--sector-size",
                        sectorBytes,
                        device))
                .strip();
        // The kernel defers the detachment until the mapping is removed.
        try (ExtentMappingDevice.Cleanup _ =
            () -> host.expectSuccess(HostCommand.of("losetup", "--detach", loop))) {
          ExtentMappingDevice.create(host, name, loop, parts, false);
        }
      } catch (StorageException.CommandFailed throughLoop) {
        direct.addSuppressed(throughLoop);
        throw direct;
      }
    }
  }

  /// Reads a device through a temporary read-only mapping. Tools that open a device exclusively can
  /// open the mapping even while a thin pool holds the device.
  <T> T throughMapping(
      PlanId id, String device, long sizeBytes, MetadataSnapshotManager.MetadataReader<T> reader)
      throws StorageException {
    var name = PREFIX + id.text().toLowerCase(Locale.ROOT);
    try (var _ = locks.acquire(name, "parts of " + device);
        ExtentMappingDevice.Cleanup _ = () -> release(name)) {
      writeMarker(name, Optional.empty());
      host.expectSuccess(
          HostCommand.of(
                  "dmsetup", "create", name, ExtentMappingDevice.WITHOUT_UDEV_TOO, "--readonly")
              .withInput(
                  "0 " + sizeBytes / UnitFormat.SECTOR_BYTES + " linear " + device + " 0\n"));
      return reader.read("/dev/mapper/" + name);
    }
  }

  /// Records the device before it is created.
  void writeMarker(String name, Optional<InactiveVolume> inactive) throws StorageException {
    var mark = markerDirectory.resolve(name);
    try {
      StateFileWriter.write(mark, inactive.map(it -> it.group() + " " + it.uuid()).orElse(""));
    } catch (IOException e) {
      throw new StorageException.Refused(
          "cannot open the volume: cannot write %s: %s".formatted(mark, e.getMessage()));
    }
  }

  /// The marker is deleted last, so that a failed cleanup is retried.
  private void release(String name) throws StorageException {
    ExtentMappingDevice.remove(host, name);
    var mark = markerDirectory.resolve(name);
    try {
      var inactive = Files.exists(mark) ? Files.readString(mark).split(" ", -1) : new String[0];
      if (inactive.length == 2) {
        activator.setActive(new InactiveVolume(inactive[0], inactive[1]), false);
      }
      Files.deleteIfExists(mark);
    } catch (StorageException e) {
      throw e;
    } catch (IOException e) {
      throw new StorageException.Refused("cannot remove %s: %s".formatted(mark, e.getMessage()));
    }
    locks.delete(name);
  }

  /// Whether there may be leftovers.
  public boolean hasMarkers() throws StorageException {
    return !listMarkers().isEmpty();
  }

  /// Removes the devices left by killed processes.
  public void releaseLeftovers() throws StorageException {
    for (var name : listMarkers()) {
      releaseIfUnlocked(name);
    }
  }

  private void releaseIfUnlocked(String name) throws StorageException {
    try (var held = locks.tryAcquire(name, name).orElse(null)) {
      if (held != null) {
        release(name);
      }
    } catch (StorageException.CommandFailed e) {
      // It stays marked for a retry, and blocks no other volume.
      return;
    }
  }

  private List<String> listMarkers() throws StorageException {
    if (!Files.isDirectory(markerDirectory)) {
      return List.of();
    }
    try (var files = Files.list(markerDirectory)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    } catch (IOException e) {
      throw new StorageException.Refused(
          "cannot read %s: %s".formatted(markerDirectory, e.getMessage()));
    }
  }
}
