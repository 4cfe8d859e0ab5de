package io.lumeo.lvm.health;

import static io.lumeo.common.text.HumanFormat.bytes;
import static io.lumeo.common.text.HumanFormat.shellQuote;
import static io.lumeo.problem.Remedy.manual;

import io.lumeo.lvm.report.LvmWarning;
import io.lumeo.lvm.report.PhysicalVolumeRow;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.health.ProblemCollector;
import io.lumeo.storage.plan.Change.MaintenanceTask;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Health checks of physical volumes, their underlying devices and LVM's warnings.
record PhysicalVolumeChecks(LvmHealthCheckContext host, ProblemCollector problems) {
  /// Limits unrecognized messages, which the tools often repeat.
  private static final int MAX_MESSAGES = 10;

  /// How much larger than its physical volume a device may be, for the label and alignment.
  private static final long DEVICE_SLACK_BYTES = 64 << 20;

  private static final String LIST_DEVICES = "pvs -o+pv_uuid,dev_size";

  void run(List<DeviceFaultDetector.DeviceFault> faults, List<LvmWarning> warnings) {
    host.state().report().devices().filter(device -> !device.missing()).forEach(this::checkDevice);
    faults.forEach(this::reportFault);
    int messages = 0;
    for (var warning : warnings) {
      if (warning.kind() != LvmWarning.Kind.OTHER || ++messages <= MAX_MESSAGES) {
        reportWarning(warning.kind(), printable(warning.subject()), printable(warning.detail()));
      }
    }
  }

  private void checkDevice(PhysicalVolumeRow device) {
    var path = device.path();
    var group = groupOf(path);
    if (group.isEmpty()) {
      return;
    }
    long grown = device.deviceBytes() - device.sizeBytes();
    if (grown > DEVICE_SLACK_BYTES + group.get().unitBytes() && grown > device.sizeBytes() / 100) {
      problems.add(
          ProblemCode.DEVICE_GROWN,
          path,
          describeSizes(device),
          host.maintain(group.get().uuid(), MaintenanceTask.RESIZE));
    }
    if (!device.allocatable() && device.freeBytes() > 0) {
      problems.add(
          ProblemCode.DEVICE_NOT_ALLOCATABLE,
          path,
          "%s of volume group %s is free on %s, but the device is not allocatable"
              .formatted(bytes(device.freeBytes()), device.group(), path),
          List.of(
              manual(
                  "Unless the device is being retired, make it allocatable; see"
                      + " --allocatable in pvchange(8).")));
    }
  }

  private static String describeSizes(PhysicalVolumeRow device) {
    return "device %s has a size of %s, but LVM uses only %s"
        .formatted(device.path(), bytes(device.deviceBytes()), bytes(device.sizeBytes()));
  }

  /// Long because it has one case per fault.
  private void reportFault(DeviceFaultDetector.DeviceFault fault) {
    var path = fault.device();
    var description =
        path.equals(fault.physicalVolume())
            ? "physical volume " + path
            : "%s below physical volume %s".formatted(path, fault.physicalVolume());
    switch (fault.kind()) {
      case READ_ONLY ->
          add(
              ProblemCode.DEVICE_READ_ONLY,
              path,
              description + " is read-only",
              "dmesg",
              "Find the source of the write protection: the disk, a storage array or a"
                  + " hypervisor.");
      case OFFLINE ->
          problems.add(
              ProblemCode.DEVICE_OFFLINE,
              path,
              description + " is not accepting I/O",
              List.of(
                  host.diagnosticCommand("lsblk -s -o+STATE " + shellQuote(fault.physicalVolume())),
                  host.diagnosticCommand("dmesg")));
      case FILE_DELETED ->
          add(
              ProblemCode.DEVICE_FILE_DELETED,
              path,
              "the backing file of %s was deleted".formatted(description),
              "losetup --list " + shellQuote(path),
              "Move its data to another device now; see pvmove(8).");
      case ARRAY_DEGRADED ->
          add(
              ProblemCode.ARRAY_DEGRADED,
              path,
              description + " is a degraded RAID array",
              "cat /proc/mdstat",
              "Replace the failed disk, unless the array is already rebuilding.");
      case PATH_FAILED ->
          add(
              ProblemCode.PATH_FAILED,
              path,
              description + " has lost a path (multipath I/O)",
              "dmsetup status --target multipath",
              "Check the cable, the switch and the target of that path.");
    }
  }

  /// Long because it has one case per warning.
  private void reportWarning(LvmWarning.Kind kind, String subject, String detail) {
    switch (kind) {
      case DUPLICATE ->
          add(
              ProblemCode.DEVICE_DUPLICATE,
              subject,
              "%s is the same physical volume as %s, which LVM uses"
                  .formatted(subject, pathOf(detail)),
              "pvs --duplicates -o+pv_uuid",
              "If both devices are paths to one disk, configure multipath. If one is a"
                  + " copy, detach it or give it a new UUID; see vgimportclone(8).");
      case SHRUNK ->
          add(
              ProblemCode.DEVICE_SHRUNK,
              subject,
              describeShrunk(subject),
              "pvs --segments -o+lv_name,dev_size " + shellQuote(subject),
              "Restore the device's original size. Accept the new size only if no volume"
                  + " extends beyond it; see pvresize(8).");
      case MISMATCH ->
          add(
              ProblemCode.DEVICE_MISMATCH,
              subject,
              "volume %s is using device %s, but LVM finds its physical volume on another device"
                  .formatted(subject, detail),
              "lvs -o+devices " + shellQuote(subject),
              "Exclude the wrong device with LVM's filter or devices file.");
      case ORPHANED ->
          add(
              ProblemCode.DEVICE_ORPHANED,
              subject,
              subject + " belongs to a volume group whose metadata is missing",
              LIST_DEVICES,
              "Reattach the volume group's other devices, or see \"A group's metadata is"
                  + " lost\" in the troubleshooting guide.");
      case DAMAGED ->
          problems.add(
              ProblemCode.GROUP_METADATA_DAMAGED,
              subject,
              "the LVM metadata on %s is damaged".formatted(subject),
              rewriteRemedies(subject));
      case STALE ->
          problems.add(
              ProblemCode.GROUP_METADATA_STALE,
              subject,
              "the LVM metadata on %s is out of date".formatted(subject),
              rewriteRemedies(subject));
      case RETURNED ->
          add(
              ProblemCode.DEVICE_RETURNED,
              subject,
              subject + " has reappeared, but its volume group changed while it was missing",
              LIST_DEVICES,
              "If its data is intact, add it back; see --restoremissing in vgextend(8).");
      case OUTDATED ->
          add(
              ProblemCode.DEVICE_RETURNED,
              subject,
              subject
                  + " has reappeared, but was removed from its volume group while it was missing",
              LIST_DEVICES,
              "Copy any needed data from the device, then detach it.");
      case DUPLICATE_GROUP_NAME ->
          add(
              ProblemCode.GROUP_NAME_DUPLICATE,
              subject,
              "multiple volume groups are named " + subject,
              "pvs -o+vg_uuid",
              "Hide the foreign volume group from LVM, or rename it by UUID; see vgrename(8).");
      case NOT_FOUND ->
          add(
              ProblemCode.DEVICES_FILE_STALE,
              subject,
              "LVM's devices file lists a missing device, last seen as %s".formatted(subject),
              "lvm lvmdevices",
              "Add the disk under its new id, or delete the entry if it is gone; see lvmdevices(8).");
      case OTHER ->
          problems.add(
              ProblemCode.TOOL_WARNING,
              host.inventory().system(),
              !(subject.contains("WARNING") || subject.contains("Error")),
              subject,
              List.of());
    }
  }

  /// Adds a problem that needs a manual fix.
  ///
  /// @param command a command that shows details
  private void add(ProblemCode code, String object, String detail, String command, String remedy) {
    problems.add(code, object, detail, List.of(host.diagnosticCommand(command), manual(remedy)));
  }

  private String describeShrunk(String path) {
    var report = host.state().report();
    return path
        + " has shrunk"
        + Stream.concat(report.devices(), report.freeDevices().stream())
            .filter(device -> device.path().equals(path))
            .findFirst()
            .map(device ->
                " to %s, but LVM expects %s"
                    .formatted(bytes(device.deviceBytes()), bytes(device.sizeBytes())))
            .orElse("");
  }

  /// Proposes rewriting the metadata from another copy, if LVM has found one.
  private List<Remedy> rewriteRemedies(String path) {
    return groupOf(path)
        .map(group -> host.maintain(group.uuid(), MaintenanceTask.METADATA))
        .orElseGet(() ->
            List.of(
                host.diagnosticCommand(LIST_DEVICES),
                manual(
                    "The device is not in any readable volume group; see \"A group's"
                        + " metadata is lost\" in the troubleshooting guide.")));
  }

  private Optional<Pool> groupOf(String path) {
    return host.inventory().devices().stream()
        .filter(device -> device.path().equals(path))
        .findFirst()
        .flatMap(device -> host.inventory().pool(device.pool()));
  }

  private String pathOf(String uuid) {
    return host.inventory().devices().stream()
        .filter(device -> device.uuid().equals(uuid))
        .map(Inventory.Device::path)
        .findFirst()
        .orElse("another device");
  }

  /// Replaces control characters, without truncating the text.
  private static String printable(String text) {
    return text.strip().replaceAll("\\p{Cntrl}", "?");
  }
}
