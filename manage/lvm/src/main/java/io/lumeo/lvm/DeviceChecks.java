package io.lumeo.lvm;

import static io.lumeo.storage.Advice.look;
import static io.lumeo.storage.Advice.manual;
import static io.lumeo.storage.Words.quoted;
import static io.lumeo.storage.Words.roughBytes;

import io.lumeo.lvm.Checkup.PhysicalVolume;
import io.lumeo.storage.Advice;
import io.lumeo.storage.Change.Maintenance;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Symptoms;
import io.lumeo.storage.Trouble;
import java.util.List;
import java.util.Optional;

/// What can be wrong with physical volumes and below them, and what LVM warns of.
record DeviceChecks(CheckedHost host, Checkup checkup, Symptoms symptoms) {
  /// Of messages that are not known here: the tools repeat themselves.
  private static final int MOST_MESSAGES = 10;

  /// How much larger than its physical volume a device may be: room for its label and alignment.
  private static final long DEVICE_SLACK_BYTES = 64 << 20;

  private static final Advice LIST_DEVICES = look("pvs -o+pv_uuid,dev_size");

  void run() {
    checkup.devices().stream().filter(device -> !device.missing()).forEach(this::device);
    checkup.faults().forEach(this::fault);
    int messages = 0;
    for (var warning : checkup.warnings()) {
      if (warning.kind() != LvmWarning.Kind.OTHER || ++messages <= MOST_MESSAGES) {
        warning(warning.kind(), printable(warning.subject()), printable(warning.detail()));
      }
    }
  }

  private void device(PhysicalVolume device) {
    var path = device.path();
    var group = groupOf(path);
    if (group.isEmpty()) {
      return;
    }
    long grown = device.deviceBytes() - device.sizeBytes();
    if (grown > DEVICE_SLACK_BYTES + group.get().unitBytes() && grown > device.sizeBytes() / 100) {
      symptoms.add(
          Trouble.DEVICE_GROWN,
          path,
          sizes(device),
          host.maintain(group.get().uuid(), Maintenance.RESIZE));
    }
    if (!device.allocatable() && device.freeBytes() > 0) {
      symptoms.add(
          Trouble.DEVICE_NOT_ALLOCATABLE,
          path,
          "%s of group %s are free on %s, and nothing may be put there"
              .formatted(roughBytes(device.freeBytes()), device.group(), path),
          List.of(
              manual(
                  "Unless the device is to be retired, allow it again; see --allocatable in pvchange(8).")));
    }
  }

  private static String sizes(PhysicalVolume device) {
    return "%s has %s and LVM uses %s of it"
        .formatted(device.path(), roughBytes(device.deviceBytes()), roughBytes(device.sizeBytes()));
  }

  /// A table, hence long.
  private void fault(Checkup.DeviceFault fault) {
    var path = fault.device();
    var what =
        path.equals(fault.physicalVolume())
            ? "physical volume " + path
            : "%s below physical volume %s".formatted(path, fault.physicalVolume());
    switch (fault.kind()) {
      case READ_ONLY ->
          symptoms.add(
              Trouble.DEVICE_READ_ONLY,
              path,
              what + " is read-only",
              List.of(
                  look("dmesg"),
                  manual(
                      "Find out who protects it: the disk itself, a storage array, or a hypervisor.")));
      case OFFLINE ->
          symptoms.add(
              Trouble.DEVICE_OFFLINE,
              path,
              what + " takes no I/O",
              List.of(look("lsblk -s -o+STATE " + quoted(fault.physicalVolume())), look("dmesg")));
      case FILE_DELETED ->
          symptoms.add(
              Trouble.DEVICE_FILE_DELETED,
              path,
              "the file of %s was deleted".formatted(what),
              List.of(
                  look("losetup --list " + quoted(path)),
                  manual("Move its data to another device now; see pvmove(8).")));
      case ARRAY_DEGRADED ->
          symptoms.add(
              Trouble.ARRAY_DEGRADED,
              path,
              what + " is a RAID that lacks a disk",
              List.of(
                  look("cat /proc/mdstat"),
                  manual("Replace the disk, unless the array is being rebuilt already.")));
      case PATH_FAILED ->
          symptoms.add(
              Trouble.PATH_FAILED,
              path,
              what + " has lost a path",
              List.of(
                  look("dmsetup status --target multipath"),
                  manual("Check the cable, the switch and the target of that path.")));
    }
  }

  /// A table, hence long.
  private void warning(LvmWarning.Kind kind, String subject, String detail) {
    switch (kind) {
      case DUPLICATE ->
          symptoms.add(
              Trouble.DEVICE_DUPLICATE,
              subject,
              "%s is the same physical volume as %s, which LVM uses"
                  .formatted(subject, pathOf(detail)),
              List.of(
                  look("pvs --duplicates -o+pv_uuid"),
                  manual(
                      "If they are paths to one disk, let multipath own them. If one is a copy, detach it or give it an identity of its own; see vgimportclone(8).")));
      case SHRUNK ->
          symptoms.add(
              Trouble.DEVICE_SHRUNK,
              subject,
              shrunk(subject),
              List.of(
                  look("pvs --segments -o+lv_name,dev_size " + quoted(subject)),
                  manual(
                      "Give the device its size back. Let LVM accept the new one only if no volume lies beyond it; see pvresize(8).")));
      case MISMATCH ->
          symptoms.add(
              Trouble.DEVICE_MISMATCH,
              subject,
              "%s runs on %s, and LVM finds its physical volume elsewhere"
                  .formatted(subject, detail),
              List.of(
                  look("lvs -o+devices " + quoted(subject)),
                  manual("Hide the wrong device from LVM, by its filter or its devices file.")));
      case ORPHANED ->
          symptoms.add(
              Trouble.DEVICE_ORPHANED,
              subject,
              subject + " belongs to a group whose metadata are not found",
              List.of(
                  LIST_DEVICES,
                  manual(
                      "Bring back the group's other devices, or see \"A group's metadata is lost\" in the handbook.")));
      case DAMAGED ->
          symptoms.add(
              Trouble.GROUP_METADATA_DAMAGED,
              subject,
              "LVM's metadata on %s are damaged".formatted(subject),
              rewrite(subject));
      case STALE ->
          symptoms.add(
              Trouble.GROUP_METADATA_STALE,
              subject,
              "LVM's metadata on %s are not up to date".formatted(subject),
              rewrite(subject));
      case RETURNED ->
          symptoms.add(
              Trouble.DEVICE_RETURNED,
              subject,
              subject + " is back, and its group was changed without it",
              List.of(
                  LIST_DEVICES,
                  manual(
                      "If its data are whole, take it in again; see --restoremissing in vgextend(8).")));
      case OUTDATED ->
          symptoms.add(
              Trouble.DEVICE_RETURNED,
              subject,
              subject + " is back, and was taken out of its group meanwhile",
              List.of(LIST_DEVICES, manual("Copy off what is needed of it, and detach it.")));
      case NAME_TWICE ->
          symptoms.add(
              Trouble.GROUP_NAME_DUPLICATE,
              subject,
              "several groups are called " + subject,
              List.of(
                  look("pvs -o+vg_uuid"),
                  manual(
                      "Hide the one that is not this host's from LVM, or rename it by its uuid; see vgrename(8).")));
      case NOT_FOUND ->
          symptoms.add(
              Trouble.DEVICES_FILE_STALE,
              subject,
              "LVM's devices file lists a device that was %s and is not found".formatted(subject),
              List.of(
                  look("lvm lvmdevices"),
                  manual(
                      "Add the disk under its new id, or delete the entry if it is gone; see lvmdevices(8).")));
      case OTHER ->
          symptoms.add(
              Trouble.TOOL_WARNING,
              host.inventory().system(),
              !(subject.contains("WARNING") || subject.contains("Error")),
              subject,
              List.of());
    }
  }

  private String shrunk(String path) {
    return path
        + " has shrunk"
        + checkup.devices().stream()
            .filter(device -> device.path().equals(path))
            .findFirst()
            .map(device ->
                " to %s, and LVM counts on %s"
                    .formatted(roughBytes(device.deviceBytes()), roughBytes(device.sizeBytes())))
            .orElse("");
  }

  /// Metadata are written anew from another copy, if LVM has found one.
  private List<Advice> rewrite(String path) {
    return groupOf(path)
        .map(group -> host.maintain(group.uuid(), Maintenance.METADATA))
        .orElseGet(() ->
            List.of(
                LIST_DEVICES,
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
