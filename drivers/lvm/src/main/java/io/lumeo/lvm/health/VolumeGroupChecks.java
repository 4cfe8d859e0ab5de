package io.lumeo.lvm.health;

import static io.lumeo.common.text.HumanFormat.percent;
import static io.lumeo.common.text.HumanFormat.shellQuote;
import static io.lumeo.problem.Remedy.manual;

import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.ProblemCollector;
import java.util.List;

/// Health checks of volume groups.
record VolumeGroupChecks(LvmHealthCheckContext host, ProblemCollector problems) {

  /// A fraction of the volume group's metadata area. LVM rejects a change that does not fit.
  private static final double METADATA_USAGE_THRESHOLD = 0.85;

  void run() {
    for (var pool : host.inventory().pools()) {
      if (!pool.isThin()) {
        checkHealth(pool);
        checkFreeSpace(pool);
        checkMetadata(pool);
        checkName(pool);
      }
    }
  }

  private void checkHealth(Pool group) {
    if (group.health().state() == HealthStatus.State.UNKNOWN) {
      problems.add(
          ProblemCode.GROUP_NOT_USABLE,
          group,
          group.health().reason(),
          List.of(
              host.diagnosticCommand("vgs --foreign -o+vg_exported,vg_systemid"),
              manual(
                  "To use the volume group here, export it on its owning host and import"
                      + " it on this host; see vgimport(8).")));
      problems.exempt(ProblemCode.GROUP_CANNOT_EXTEND, group.uuid());
    }
  }

  /// A full volume group is normal unless it contains something that may need to grow.
  private void checkFreeSpace(Pool group) {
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
        "volume group %s has no free extents".formatted(group.name()),
        host.advisor().addDevice(group));
  }

  private void checkMetadata(Pool group) {
    var metadata = group.metadata();
    if (metadata != null && metadata.ratio() >= METADATA_USAGE_THRESHOLD) {
      problems.add(
          ProblemCode.GROUP_METADATA_FULL,
          group,
          "the metadata area of volume group %s is %s full"
              .formatted(group.name(), percent(metadata.ratio())),
          List.of(
              host.diagnosticCommand("vgs -o+vg_mda_free,vg_mda_size " + shellQuote(group.name())),
              manual(
                  "Remove unneeded volumes, or move the metadata to a device with a larger"
                      + " metadata area; see --metadatasize in pvcreate(8) and --metadataignore"
                      + " in pvchange(8).")));
    }
  }

  private void checkName(Pool group) {
    group
        .traits()
        .snapshotNames()
        .lengthProblem()
        .ifPresent(reason ->
            problems.add(
                ProblemCode.GROUP_NAME_TOO_LONG,
                group,
                reason,
                List.of(manual("Give the volume group a shorter name; see vgrename(8)."))));
  }
}
