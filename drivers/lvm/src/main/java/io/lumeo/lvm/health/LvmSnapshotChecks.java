package io.lumeo.lvm.health;

import static io.lumeo.common.text.HumanFormat.shellQuote;
import static io.lumeo.problem.Remedy.manual;

import io.lumeo.lvm.inventory.LvmConfValues;
import io.lumeo.lvm.plan.CowStoreSizer;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.ProblemCollector;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.MaintenanceTask;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// LVM-specific health checks of snapshots.
///
/// @param ambiguousAtBoot as in [LvmHealthCheck]
record LvmSnapshotChecks(
    LvmHealthCheckContext host, Map<String, String> ambiguousAtBoot, ProblemCollector problems) {
  void run() {
    for (var volume : host.inventory().volumes()) {
      if (volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT && !hasFailedToMerge(volume)) {
        checkClassic(volume);
      }
      if (volume.isSnapshot()) {
        checkMerge(volume);
      }
      Optional.ofNullable(ambiguousAtBoot.get(volume.uuid()))
          .ifPresent(reference -> reportAmbiguous(volume, reference));
    }
  }

  // --- classic snapshots

  /// Such a snapshot holds data that its origin still lacks, so it must not be removed as invalid.
  private boolean hasFailedToMerge(Volume snapshot) {
    return host.row(snapshot.uuid()).mergeFailed();
  }

  private void checkClassic(Volume snapshot) {
    var state = snapshot.health().state();
    if (state == HealthStatus.State.INVALID || state == HealthStatus.State.FAILED) {
      problems.add(ProblemCode.SNAPSHOT_INVALID, snapshot, snapshot.health().reason(), List.of());
      return;
    }
    var store = snapshot.data();
    if (store != null) {
      checkStore(snapshot, store);
    }
    host.originOf(snapshot)
        .filter(origin -> origin.kind() == Volume.Kind.THIN)
        .ifPresent(origin -> reportThinOrigin(snapshot, origin));
  }

  private void checkStore(Volume snapshot, SpaceUsage store) {
    long extent = host.extentBytes(snapshot);
    long largest =
        extent == 0 ? 0 : CowStoreSizer.of(host.row(snapshot.uuid()), extent).maxExtents() * extent;
    if (largest > 0 && store.sizeBytes() >= largest) {
      // Every block of the origin fits into it.
      problems.exempt(ProblemCode.SNAPSHOT_FULL, snapshot.uuid());
    } else {
      checkAutoExtend(snapshot, store, largest);
    }
  }

  private void checkAutoExtend(Volume snapshot, SpaceUsage store, long largest) {
    boolean monitored = host.row(snapshot.uuid()).monitored();
    var settings = host.state().settings();
    if (settings.snapshots().isEnabled() && settings.monitorAlive() && monitored) {
      return;
    }
    var name = name(snapshot);
    var advice =
        settings.snapshots().isEnabled()
            ? host.maintain(snapshot.uuid(), MaintenanceTask.MONITOR)
            : host.advisor().extendStore(snapshot, largest - store.sizeBytes());
    problems.add(
        ProblemCode.SNAPSHOT_NOT_EXTENDED,
        snapshot,
        "the store of snapshot %s (its space for changed blocks) is not auto-extended: %s"
            .formatted(name, notExtendedReason(settings, monitored)),
        advice);
  }

  private static String notExtendedReason(LvmConfValues settings, boolean monitored) {
    if (!settings.snapshots().isEnabled()) {
      return "activation/snapshot_autoextend_threshold is 100 (disabled) in lvm.conf";
    }
    return settings.monitorAlive() && !monitored
        ? "dmeventd is not monitoring it"
        : "dmeventd is not running";
  }

  private void reportThinOrigin(Volume snapshot, Volume origin) {
    var name = name(snapshot);
    problems.add(
        ProblemCode.CLASSIC_SNAPSHOT_OF_THIN,
        snapshot,
        "%s is a classic snapshot of the thin volume %s".formatted(name, name(origin)),
        host.advisor().remove(snapshot));
  }

  // --- all snapshots

  private void reportAmbiguous(Volume origin, String reference) {
    var name = host.inventory().nameOf(origin);
    problems.add(
        ProblemCode.AMBIGUOUS_AT_BOOT,
        origin,
        ("the reference %s is ambiguous: it matches both %s and a snapshot or clone that is"
                + " activated at boot")
            .formatted(reference, name),
        List.of(manual("Refer to the volume in that file by its path, /dev/%s.".formatted(name))));
  }

  private void checkMerge(Volume snapshot) {
    var row = host.row(snapshot.uuid());
    if (row.mergeFailed() || LvmHealthEvaluator.isMerging(row)) {
      Stream.of(
              ProblemCode.SNAPSHOT_INVALID, ProblemCode.VOLUME_FAILED, ProblemCode.VOLUME_DEGRADED)
          .forEach(code -> problems.exempt(code, snapshot.uuid()));
    }
    if (row.mergeFailed()) {
      problems.exempt(ProblemCode.SNAPSHOT_FULL, snapshot.uuid());
      problems.add(
          ProblemCode.MERGE_FAILED,
          snapshot,
          snapshot.health().reason(),
          List.of(
              host.diagnosticCommand("dmesg"),
              host.diagnosticCommand(
                  "lvs -a -o+lv_merge_failed,origin " + shellQuote(row.group()))));
    } else if (LvmHealthEvaluator.isMerging(row)) {
      reportPendingMerge(snapshot);
    }
  }

  private void reportPendingMerge(Volume snapshot) {
    var origin = host.originOf(snapshot);
    problems.add(
        ProblemCode.MERGE_WAITING,
        snapshot,
        "snapshot %s is waiting to be merged into %s"
            .formatted(name(snapshot), origin.map(this::name).orElse("its origin")),
        origin
            .map(volume -> host.advisor().propose(new Change.Activate(volume.uuid(), true)))
            .orElse(List.of()));
  }

  private String name(Volume volume) {
    return host.inventory().displayNameOf(volume);
  }
}
