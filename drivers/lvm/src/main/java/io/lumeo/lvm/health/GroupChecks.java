package io.lumeo.lvm.health;

import static io.lumeo.common.text.Words.percent;
import static io.lumeo.common.text.Words.quoted;
import static io.lumeo.problem.Remedy.manual;

import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.Health;
import io.lumeo.storage.health.ProblemCollector;
import java.util.List;

/// What can be wrong with volume groups.
record GroupChecks(CheckedHost host, ProblemCollector problems) {

  /// Of the area where LVM keeps a group's own metadata; a change that does not fit is refused.
  private static final double GROUP_METADATA = 0.85;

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
    if (group.health().state() == Health.State.UNKNOWN) {
      problems.add(
          ProblemCode.GROUP_NOT_USABLE,
          group,
          group.health().reason(),
          List.of(
              host.look("vgs --foreign -o+vg_exported,vg_systemid"),
              manual(
                  "If it is to be used here, its owner exports it and you import it; see vgimport(8).")));
      problems.ruleOut(ProblemCode.GROUP_CANNOT_EXTEND, group.uuid());
    }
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
    problems.add(
        ProblemCode.GROUP_FULL,
        group,
        !growing,
        "group %s has no extent free".formatted(group.name()),
        host.advisor().addDevice(group));
  }

  private void metadata(Pool group) {
    var metadata = group.metadata();
    if (metadata != null && metadata.ratio() >= GROUP_METADATA) {
      problems.add(
          ProblemCode.GROUP_METADATA_FULL,
          group,
          "LVM's own record of group %s fills %s of its place"
              .formatted(group.name(), percent(metadata.ratio())),
          List.of(
              host.look("vgs -o+vg_mda_free,vg_mda_size " + quoted(group.name())),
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
            problems.add(
                ProblemCode.GROUP_NAME_TOO_LONG,
                group,
                reason,
                List.of(manual("Give the group a shorter name; see vgrename(8)."))));
  }
}
