package io.lumeo.service.mount;

import org.jspecify.annotations.Nullable;

/// The completed steps of mounting a volume, so that a partial mount can be undone. Each step is
/// saved to [MountRecordStore] before the next begins.
///
/// @param snapshot `VOLUME@SNAPSHOT`; null for a volume, or if it is unknown
/// @param bootId the kernel's boot ID; processes and devices of another boot are gone
/// @param fuseDirectory the directory in which the volume appears as the file `disk`, or null
/// @param fusePid the FUSE client's PID, or null
/// @param device the loop or NBD device, or null
/// @param nbdPid the process that connected the NBD device, or null
/// @param nbdStartTicks its start time, or null if it has exited
public record MountRecord(
    String volume,
    @Nullable String snapshot,
    String mountPoint,
    boolean readOnly,
    String bootId,
    @Nullable String fuseDirectory,
    @Nullable Long fusePid,
    @Nullable String device,
    @Nullable Long nbdPid,
    @Nullable Long nbdStartTicks) {

  /// The name for messages: `VOLUME@SNAPSHOT` instead of an alias.
  public String displayName() {
    return displayName(volume, snapshot);
  }

  static String displayName(String volume, @Nullable String snapshot) {
    return snapshot == null || snapshot.endsWith("@" + volume) ? volume : snapshot;
  }

  /// Before the first step.
  static MountRecord planned(String volume, String mountPoint, boolean readOnly, String bootId) {
    return new MountRecord(
        volume, null, mountPoint, readOnly, bootId, null, null, null, null, null);
  }

  MountRecord withSnapshot(@Nullable String name) {
    return new MountRecord(
        volume,
        name,
        mountPoint,
        readOnly,
        bootId,
        fuseDirectory,
        fusePid,
        device,
        nbdPid,
        nbdStartTicks);
  }

  MountRecord withFuse(String directory, @Nullable Long pid) {
    return new MountRecord(
        volume,
        snapshot,
        mountPoint,
        readOnly,
        bootId,
        directory,
        pid,
        device,
        nbdPid,
        nbdStartTicks);
  }

  MountRecord withDevice(String attached) {
    return new MountRecord(
        volume,
        snapshot,
        mountPoint,
        readOnly,
        bootId,
        fuseDirectory,
        fusePid,
        attached,
        nbdPid,
        nbdStartTicks);
  }

  MountRecord withConnection(NbdDevices.DeviceConnection connection) {
    return new MountRecord(
        volume,
        snapshot,
        mountPoint,
        readOnly,
        bootId,
        fuseDirectory,
        fusePid,
        device,
        connection.pid(),
        connection.startTicks());
  }

  /// The record after a reboot: files, but no process and no device.
  MountRecord afterReboot() {
    return new MountRecord(
        volume, snapshot, mountPoint, readOnly, bootId, fuseDirectory, null, null, null, null);
  }

  /// The NBD device's connection, or null if there is none or it is unknown.
  NbdDevices.@Nullable DeviceConnection connection() {
    return nbdPid == null ? null : new NbdDevices.DeviceConnection(nbdPid, nbdStartTicks);
  }
}
