package io.lumeo.lvm;

import static io.lumeo.storage.Advice.look;
import static io.lumeo.storage.Advice.manual;
import static io.lumeo.storage.Words.quoted;

import io.lumeo.storage.Change;
import io.lumeo.storage.Change.Maintenance;
import io.lumeo.storage.Symptoms;
import io.lumeo.storage.Trouble;
import io.lumeo.storage.Usage;
import io.lumeo.storage.Volume;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The checks of snapshots that need what only LVM knows.
record SnapshotChecks(CheckedHost host, Symptoms symptoms) {

  void run() {
    for (var volume : host.inventory().volumes()) {
      if (volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT && !hasFailedToMerge(volume)) {
        classic(volume);
      }
      if (volume.isSnapshot()) {
        merging(volume);
      }
      Optional.ofNullable(host.lvm().ambiguousAtBoot().get(volume.uuid()))
          .ifPresent(reference -> ambiguous(volume, reference));
    }
  }

  // --- classic snapshots

  /// It holds what its origin still lacks: nobody is to remove it as lost.
  private boolean hasFailedToMerge(Volume snapshot) {
    return host.facts(snapshot).map(Checkup.LogicalVolume::mergeFailed).orElse(false);
  }

  private void classic(Volume snapshot) {
    if (CheckedHost.isLost(snapshot)) {
      symptoms.add(Trouble.SNAPSHOT_INVALID, snapshot, snapshot.health().problem(), List.of());
      return;
    }
    var store = snapshot.data();
    if (store != null) {
      store(snapshot, store);
    }
    host.originOf(snapshot)
        .filter(origin -> origin.kind() == Volume.Kind.THIN)
        .ifPresent(origin -> ofThin(snapshot, origin));
  }

  private void store(Volume snapshot, Usage store) {
    var largest = host.facts(snapshot).map(Checkup.LogicalVolume::largestStoreBytes).orElse(0L);
    if (largest > 0 && store.sizeBytes() >= largest) {
      // Every block of the origin fits into it.
      symptoms.ruleOut(Trouble.SNAPSHOT_FULL, snapshot.uuid());
    } else {
      notExtended(snapshot, store, largest, host.lvm());
    }
  }

  private void notExtended(Volume snapshot, Usage store, long largest, Checkup checkup) {
    boolean monitored = host.facts(snapshot).map(Checkup.LogicalVolume::monitored).orElse(false);
    var watching = checkup.watching();
    if (watching.extendsSnapshots() && watching.daemonRuns() && monitored) {
      return;
    }
    var name = host.name(snapshot);
    var advice =
        watching.extendsSnapshots()
            ? host.maintain(snapshot.uuid(), Maintenance.MONITOR)
            : host.advisor().extendStore(snapshot, largest - store.sizeBytes());
    symptoms.add(
        Trouble.SNAPSHOT_NOT_EXTENDED,
        snapshot,
        "nothing extends the store of snapshot %s: %s".formatted(name, whyNot(watching, monitored)),
        advice);
  }

  private static String whyNot(Checkup.Watching watching, boolean monitored) {
    if (!watching.extendsSnapshots()) {
      return "activation/snapshot_autoextend_threshold is 100";
    }
    return watching.daemonRuns() && !monitored
        ? "dmeventd was not told to watch it"
        : "dmeventd does not run";
  }

  private void ofThin(Volume snapshot, Volume origin) {
    var name = host.name(snapshot);
    symptoms.add(
        Trouble.CLASSIC_SNAPSHOT_OF_THIN,
        snapshot,
        "%s is a classic snapshot of the thin volume %s".formatted(name, host.name(origin)),
        host.advisor().remove(snapshot));
  }

  // --- all snapshots

  private void ambiguous(Volume origin, String reference) {
    var name = host.name(origin);
    symptoms.add(
        Trouble.AMBIGUOUS_AT_BOOT,
        origin,
        "%s matches both %s and a snapshot or clone that is activated at boot"
            .formatted(reference, name),
        List.of(manual("Name the volume there by its path, /dev/%s.".formatted(name))));
  }

  private void merging(Volume snapshot) {
    var facts = host.facts(snapshot);
    if (facts.isEmpty()) {
      return;
    }
    var name = host.name(snapshot);
    if (facts.get().mergeFailed() || facts.get().merging()) {
      Stream.of(Trouble.SNAPSHOT_INVALID, Trouble.VOLUME_FAILED, Trouble.VOLUME_DEGRADED)
          .forEach(trouble -> symptoms.ruleOut(trouble, snapshot.uuid()));
    }
    if (facts.get().mergeFailed()) {
      symptoms.ruleOut(Trouble.SNAPSHOT_FULL, snapshot.uuid());
      symptoms.add(
          Trouble.MERGE_FAILED,
          snapshot,
          snapshot.health().problem(),
          List.of(
              look("dmesg"),
              look("lvs -a -o+lv_merge_failed,origin " + quoted(groupName(snapshot)))));
    } else if (facts.get().merging()) {
      mergeWaits(snapshot, name);
    }
  }

  private void mergeWaits(Volume snapshot, String name) {
    var origin = host.originOf(snapshot);
    symptoms.add(
        Trouble.MERGE_WAITING,
        snapshot,
        "snapshot %s is to be merged into %s, and is not yet"
            .formatted(name, origin.map(host::name).orElse("its origin")),
        origin
            .map(volume -> host.advisor().propose(new Change.Activate(volume.uuid(), true)))
            .orElse(List.of()));
  }

  private String groupName(Volume volume) {
    return host.groupOf(volume).map(pool -> pool.name()).orElse("");
  }
}
