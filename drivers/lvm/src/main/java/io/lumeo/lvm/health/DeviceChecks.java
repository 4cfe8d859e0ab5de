package io.lumeo.lvm.health;

import static io.lumeo.common.text.Words.quoted;
import static io.lumeo.common.text.Words.roughBytes;
import static io.lumeo.problem.Remedy.manual;

import io.lumeo.lvm.report.DeviceRow;
import io.lumeo.lvm.report.LvmWarning;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.health.ProblemCollector;
import io.lumeo.storage.plan.Change.Maintenance;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// What can be wrong with physical volumes and below them, and what LVM warns of.
record DeviceChecks(CheckedHost host, ProblemCollector problems) {
  /// Of messages that are not known here: the tools repeat themselves.
  private static final int MOST_MESSAGES = 10;

  /// How much larger than its physical volume a device may be: room for its label and alignment.
  private static final long DEVICE_SLACK_BYTES = 64 << 20;

  private static final String LIST_DEVICES = "pvs -o+pv_uuid,dev_size";

  void run(List<DeviceStack.Fault> faults, List<LvmWarning> warnings) {
    host.state().report().devices().filter(device -> !device.missing()).forEach(this::device);
    faults.forEach(this::fault);
    int messages = 0;
    for (var warning : warnings) {
      if (warning.kind() != LvmWarning.Kind.OTHER || ++messages <= MOST_MESSAGES) {
        warning(warning.kind(), printable(warning.subject()), printable(warning.detail()));
      }
    }
  }

  private void device(DeviceRow device) {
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
          sizes(device),
          host.maintain(group.get().uuid(), Maintenance.RESIZE));
    }
    if (!device.allocatable() && device.freeBytes() > 0) {
      problems.add(
          ProblemCode.DEVICE_NOT_ALLOCATABLE,
          path,
          "%s of group %s are free on %s, and nothing may be put there"
              .formatted(roughBytes(device.freeBytes()), device.group(), path),
          List.of(
              manual(
                  "Unless the device is to be retired, allow it again; see --allocatable in pvchange(8).")));
    }
  }

  private static String sizes(DeviceRow device) {
    return "%s has %s and LVM uses %s of it"
        .formatted(device.path(), roughBytes(device.deviceBytes()), roughBytes(device.sizeBytes()));
  }

  /// A table, hence long.
  private void fault(DeviceStack.Fault fault) {
    var path = fault.device();
    var what =
        path.equals(fault.physicalVolume())
            ? "physical volume " + path
            : "%s below physical volume %s".formatted(path, fault.physicalVolume());
    switch (fault.kind()) {
      case READ_ONLY ->
          add(
              ProblemCode.DEVICE_READ_ONLY,
              path,
              what + " is read-only",
              "dmesg",
              "Find out who protects it: the disk itself, a storage array, or a hypervisor.");
      case OFFLINE ->
          problems.add(
              ProblemCode.DEVICE_OFFLINE,
              path,
              what + " takes no I/O",
              List.of(
                  host.look("lsblk -s -o+STATE " + quoted(fault.physicalVolume())),
                  host.look("dmesg")));
      case FILE_DELETED ->
          add(
              ProblemCode.DEVICE_FILE_DELETED,
              path,
              "the file of %s was deleted".formatted(what),
              "losetup --list " + quoted(path),
              "Move its data to another device now; see pvmove(8).");
      case ARRAY_DEGRADED ->
          add(
              ProblemCode.ARRAY_DEGRADED,
              path,
              what + " is a RAID that lacks a disk",
              "cat /proc/mdstat",
              "Replace the disk, unless the array is being rebuilt already.");
      case PATH_FAILED ->
          add(
              ProblemCode.PATH_FAILED,
              path,
              what + " has lost a path",
              "dmsetup status --target multipath",
              "Check the cable, the switch and the target of that path.");
    }
  }

  /// A table, hence long.
  private void warning(LvmWarning.Kind kind, String subject, String detail) {
    switch (kind) {
      case DUPLICATE ->
          add(
              ProblemCode.DEVICE_DUPLICATE,
              subject,
              "%s is the same physical volume as %s, which LVM uses"
                  .formatted(subject, pathOf(detail)),
              "pvs --duplicates -o+pv_uuid",
              "If they are paths to one disk, let multipath own them. If one is a copy, detach it or give it an identity of its own; see vgimportclone(8).");
      case SHRUNK ->
          add(
              ProblemCode.DEVICE_SHRUNK,
              subject,
              shrunk(subject),
              "pvs --segments -o+lv_name,dev_size " + quoted(subject),
              "Give the device its size back. Let LVM accept the new one only if no volume lies beyond it; see pvresize(8).");
      case MISMATCH ->
          add(
              ProblemCode.DEVICE_MISMATCH,
              subject,
              "%s runs on %s, and LVM finds its physical volume elsewhere"
                  .formatted(subject, detail),
              "lvs -o+devices " + quoted(subject),
              "Hide the wrong device from LVM, by its filter or its devices file.");
      case ORPHANED ->
          add(
              ProblemCode.DEVICE_ORPHANED,
              subject,
              subject + " belongs to a group whose metadata are not found",
              LIST_DEVICES,
              "Bring back the group's other devices, or see \"A group's metadata is lost\" in the handbook.");
      case DAMAGED ->
          problems.add(
              ProblemCode.GROUP_METADATA_DAMAGED,
              subject,
              "LVM's metadata on %s are damaged".formatted(subject),
              rewrite(subject));
      case STALE ->
          problems.add(
              ProblemCode.GROUP_METADATA_STALE,
              subject,
              "LVM's metadata on %s are not up to date".formatted(subject),
              rewrite(subject));
      case RETURNED ->
          add(
              ProblemCode.DEVICE_RETURNED,
              subject,
              subject + " is back, and its group was changed without it",
              LIST_DEVICES,
              "If its data are whole, take it in again; see --restoremissing in vgextend(8).");
      case OUTDATED ->
          add(
              ProblemCode.DEVICE_RETURNED,
              subject,
              subject + " is back, and was taken out of its group meanwhile",
              LIST_DEVICES,
              "Copy off what is needed of it, and detach it.");
      case NAME_TWICE ->
          add(
              ProblemCode.GROUP_NAME_DUPLICATE,
              subject,
              "several groups are called " + subject,
              "pvs -o+vg_uuid",
              "Hide the one that is not this host's from LVM, or rename it by its uuid; see vgrename(8).");
      case NOT_FOUND ->
          add(
              ProblemCode.DEVICES_FILE_STALE,
              subject,
              "LVM's devices file lists a device that was %s and is not found".formatted(subject),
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

  /// Adds a problem that only a person can mend.
  ///
  /// @param command shows more of it
  private void add(ProblemCode code, String object, String detail, String command, String remedy) {
    problems.add(code, object, detail, List.of(host.look(command), manual(remedy)));
  }

  private String shrunk(String path) {
    var report = host.state().report();
    return path
        + " has shrunk"
        + Stream.concat(report.devices(), report.freeDevices().stream())
            .filter(device -> device.path().equals(path))
            .findFirst()
            .map(device ->
                " to %s, and LVM counts on %s"
                    .formatted(roughBytes(device.deviceBytes()), roughBytes(device.sizeBytes())))
            .orElse("");
  }

  /// Metadata are written anew from another copy, if LVM has found one.
  private List<Remedy> rewrite(String path) {
    return groupOf(path)
        .map(group -> host.maintain(group.uuid(), Maintenance.METADATA))
        .orElseGet(() ->
            List.of(
                host.look(LIST_DEVICES),
                manual(
                    "No group that LVM can read has this device; see \"A group's metadata is lost\" in the handbook.")));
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

  /// Whole, on one line, and without characters that a terminal would obey.
  private static String printable(String text) {
    return text.strip().replaceAll("\\p{Cntrl}", "?");
  }
}
