package io.lumeo.doctor;

import static io.lumeo.storage.Advice.look;
import static io.lumeo.storage.Advice.manual;
import static io.lumeo.storage.Words.percent;
import static io.lumeo.storage.Words.quoted;

import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import java.util.List;

/// What can be wrong with volume groups.
record GroupChecks(Host host, Findings findings) {

  void run() {
    for (var pool : host.inventory().pools()) {
      if (!pool.isThin()) {
        health(pool);
        room(pool);
        metadata(pool);
        name(pool);
      }
    }
  }

  private void health(Pool group) {
    var reason = Words.problem(group.health());
    switch (group.health().state()) {
      case OK -> {}
      case UNKNOWN ->
          findings.note(
              Trouble.GROUP_NOT_USABLE,
              group.name(),
              reason,
              "Nothing in it is used or looked after here.",
              List.of(
                  look("vgs --foreign -o+vg_exported,vg_systemid"),
                  manual(
                      "If it is to be used here, its owner exports it and you import it; see vgimport(8).")));
      case DEGRADED, OUT_OF_SPACE, READ_ONLY, INVALID, FAILED ->
          findings.critical(
              Trouble.DEVICE_MISSING,
              group.name(),
              reason,
              "%s of it were on %s, and LVM changes little in the group until they are back."
                  .formatted(
                      Words.count(lost(group), "volume"),
                      Words.count(Math.max(1, missing(group)), "missing device")),
              List.of(
                  look("pvs -o+pv_uuid,pv_missing"),
                  manual(
                      "Bring the devices back (cable, path, devices file), and do not take them out of the group. If a label was overwritten, see \"A group's metadata is lost\" in the handbook.")));
    }
  }

  private long missing(Pool group) {
    return host.inventory().devices().stream()
        .filter(device -> device.pool().equals(group.uuid()))
        .filter(Inventory.Device::missing)
        .count();
  }

  private long lost(Pool group) {
    return host.volumesIn(group).stream().filter(volume -> !volume.health().isOk()).count();
  }

  /// A group without free space is as it should be, unless something in it may want more.
  private void room(Pool group) {
    if (!group.health().isOk() || group.data().freeBytes() >= Math.max(1, group.unitBytes())) {
      return;
    }
    boolean growing =
        host.inventory().pools().stream().anyMatch(pool -> group.uuid().equals(pool.parent()))
            || host.volumesIn(group).stream()
                .anyMatch(volume -> volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT);
    findings.add(
        growing ? Severity.WARNING : Severity.NOTE,
        Trouble.GROUP_FULL,
        group.name(),
        "group %s has no extent free".formatted(group.name()),
        growing
            ? "Its thin pools and snapshots cannot be extended when they fill."
            : "Nothing in it can be extended, and no snapshot made.",
        host.advisor().addDevice(group));
  }

  private void metadata(Pool group) {
    var metadata = group.metadata();
    if (metadata != null && metadata.ratio() >= Limits.GROUP_METADATA) {
      findings.warning(
          Trouble.GROUP_METADATA_FULL,
          group.name(),
          "LVM's own record of group %s fills %s of its place"
              .formatted(group.name(), percent(metadata.ratio())),
          "Each volume and snapshot takes some of it; when it is full, every change is refused.",
          List.of(
              look("vgs -o+vg_mda_free,vg_mda_size " + quoted(group.name())),
              manual(
                  "Remove volumes you can spare, or move the record to a device with a larger metadata area; see --metadatasize in pvcreate(8) and --metadataignore in pvchange(8).")));
    }
  }

  private void name(Pool group) {
    group
        .traits()
        .snapshotNames()
        .whyNoRoom()
        .ifPresent(reason ->
            findings.warning(
                Trouble.GROUP_NAME_TOO_LONG,
                group.name(),
                reason,
                "No policy can take a snapshot in it.",
                List.of(manual("Give the group a shorter name; see vgrename(8)."))));
  }
}
