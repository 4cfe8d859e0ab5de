package io.lumeo.doctor;

import static io.lumeo.storage.Advice.look;
import static io.lumeo.storage.Advice.manual;
import static io.lumeo.storage.Words.percent;
import static io.lumeo.storage.Words.quoted;
import static io.lumeo.storage.Words.roughBytes;

import io.lumeo.lvm.Checkup;
import io.lumeo.storage.Advice;
import io.lumeo.storage.Change;
import io.lumeo.storage.Change.Maintenance;
import io.lumeo.storage.FileSystem;
import io.lumeo.storage.Health;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Usage;
import io.lumeo.storage.Volume;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// What can be wrong with volumes and with what lies on them.
record VolumeChecks(Host host, Findings findings) {
  private static final String TRASH_TAG = "lumeo.trash-until=";
  private static final String INSPECTION_TAG = "lumeo.verify";
  private static final String REPAIRED_TAG = "lumeo.repaired";

  void run() {
    for (var volume : host.inventory().volumes()) {
      if (volume.kind() != Volume.Kind.CLASSIC_SNAPSHOT) {
        health(volume);
      }
      tags(volume);
      var fileSystem = volume.fileSystem();
      if (fileSystem != null && !volume.isSnapshot()) {
        fileSystem(volume, fileSystem);
      }
      host.facts(volume).ifPresent(facts -> lvm(volume, facts));
    }
  }

  private void health(Volume volume) {
    var reason = Words.problem(volume.health());
    var facts = host.facts(volume);
    boolean merging =
        facts.map(lvm -> lvm.merging() || lvm.mergeFailed()).orElse(false) && volume.isSnapshot();
    if (merging || facts.map(Checkup.LogicalVolume::suspended).orElse(false)) {
      // Told with what is done about it.
      return;
    }
    switch (volume.health().state()) {
      case OK, UNKNOWN -> {}
      case DEGRADED ->
          findings.warning(
              Trouble.VOLUME_DEGRADED,
              host.name(volume),
              reason,
              "The next failure takes what it holds.",
              redundancy(host.name(volume)));
      case OUT_OF_SPACE, READ_ONLY ->
          findings.critical(
              Trouble.VOLUME_FAILED,
              host.name(volume),
              reason,
              "Writes to it fail.",
              List.of(look("dmesg")));
      case INVALID, FAILED ->
          findings.critical(
              Trouble.VOLUME_FAILED,
              host.name(volume),
              reason,
              "What it holds cannot be read in full.",
              List.of(look("dmesg"), look("lvs -a -o+lv_health_status,devices")));
    }
  }

  /// Only a person can tell whether a device is gone for good.
  static List<Advice> redundancy(String name) {
    return List.of(
        look("lvs -o+lv_health_status,raid_mismatch_count " + quoted(name)),
        manual(
            "Refresh it when its device is back, repair it when that is gone, or scrub it when its copies differ; see lvmraid(7)."));
  }

  // --- what Lumeo left

  private void tags(Volume volume) {
    var name = host.name(volume);
    trashedUntil(volume)
        .filter(until -> until.isBefore(host.now()))
        .ifPresent(until ->
            findings.note(
                Trouble.TRASH_EXPIRED,
                name,
                "%s has been in the trash past its time, which was %s".formatted(name, until),
                "It holds its space until it is purged.",
                purge(volume)));
    if (volume.tags().contains(INSPECTION_TAG)) {
      findings.note(
          Trouble.INSPECTION_LEFT,
          name,
          "%s is the clone of an inspection".formatted(name),
          "If none runs now, one was cut short: it holds blocks of its snapshot.",
          List.of(
              host.lvm().isPresent()
                  ? host.advisor().look("lumeo plan list")
                  : look("lumeo plan list --host " + quoted(host.inventory().system())),
              manual("Finish the plan that is listed for it; an agent does so by itself.")));
    }
    if (volume.tags().contains(REPAIRED_TAG) || volume.name().matches(".*_meta[0-9]+")) {
      findings.note(
          Trouble.REPAIR_COPY_KEPT,
          name,
          "%s is the metadata that a pool had before it was repaired".formatted(name),
          "It is the only way back. Keep it until everything on the pool has been checked.",
          List.of(manual("Then remove it; see lvremove(8).")));
    }
  }

  private List<Advice> purge(Volume volume) {
    return host.lvm().isPresent()
        ? host.advisor().propose(new Change.Purge(volume.uuid()))
        : host.advisor().remove(volume);
  }

  private static Optional<Instant> trashedUntil(Volume volume) {
    return volume.tags().stream()
        .filter(tag -> tag.matches(TRASH_TAG + "[0-9]{1,11}"))
        .map(tag -> Instant.ofEpochSecond(Long.parseLong(tag.substring(TRASH_TAG.length()))))
        .findFirst();
  }

  // --- file systems

  private void fileSystem(Volume volume, FileSystem fileSystem) {
    var usage = fileSystem.usage();
    if (usage == null) {
      return;
    }
    if (usage.ratio() >= Limits.FILE_SYSTEM.warning()) {
      findings.add(
          PoolChecks.severity(usage.ratio(), Limits.FILE_SYSTEM),
          Trouble.FILE_SYSTEM_FULL,
          host.name(volume),
          "the file system at %s is %s full, %s free, and %s"
              .formatted(
                  fileSystem.mountPoint(),
                  percent(usage.ratio()),
                  roughBytes(usage.freeBytes()),
                  roomBelow(volume)),
          "Programs that write there fail.",
          host.advisor().extendVolume(volume));
    }
    if (usage.ratio() >= Limits.WANTS_TO_GROW) {
      blocked(volume, usage);
    }
  }

  private String roomBelow(Volume volume) {
    return host.groupOf(volume)
        .filter(group -> !group.isThin())
        .map(group ->
            "its group %s has %s to give"
                .formatted(group.name(), roughBytes(group.data().freeBytes())))
        .orElse("its volume can be made larger");
  }

  private void blocked(Volume volume, Usage usage) {
    var snapshots = host.classicSnapshotsOf(volume);
    if (!volume.active() || snapshots.isEmpty()) {
      return;
    }
    findings.warning(
        Trouble.EXTENSION_BLOCKED,
        host.name(volume),
        "%s is %s full and cannot be extended while it is active and has classic snapshots"
            .formatted(host.name(volume), percent(usage.ratio())),
        "When it must grow, the snapshots have to go first, or what uses it has to stop.",
        host.remove(snapshots.stream()));
  }

  // --- what only LVM says

  private void lvm(Volume volume, Checkup.LogicalVolume facts) {
    var name = host.name(volume);
    if (facts.suspended()) {
      findings.critical(
          Trouble.VOLUME_SUSPENDED,
          name,
          volume.health().state() == Health.State.DEGRADED
              ? Words.problem(volume.health())
              : "%s is suspended".formatted(name),
          "Every write to it waits, and LVM's commands behind it.",
          List.of(
              look("dmsetup info " + quoted(Words.device(name))),
              manual("If what suspended it no longer runs, resume it; see dmsetup(8).")));
    }
    if (facts.skipsActivation() && !volume.isSnapshot() && !mayPassForAnother(volume)) {
      findings.warning(
          Trouble.ACTIVATION_SKIPPED,
          name,
          "%s is marked to be skipped when volumes are activated".formatted(name),
          "It is not there after the next start, and activating it by LVM says success and does nothing.",
          host.maintain(volume.uuid(), Maintenance.AUTOACTIVATE));
    }
    if (facts.ambivalent()) {
      findings.warning(
          Trouble.SIGNATURES_AMBIGUOUS,
          name,
          "%s bears the signatures of several file systems".formatted(name),
          "What is mounted or grown there is a guess; neither mount nor Lumeo takes it.",
          List.of(look("wipefs --no-act " + quoted("/dev/" + name))));
    }
    readOnlyMount(volume, facts);
    behind(volume, facts);
  }

  /// A clone is rightly skipped at boot until its file system is known to have a UUID of its own.
  private boolean mayPassForAnother(Volume volume) {
    if (volume.origin() == null) {
      return false;
    }
    var uuid = fileSystemUuid(volume);
    return uuid.isEmpty()
        || host.originOf(volume)
            .filter(origin -> !origin.isSnapshot() && !origin.active())
            .isPresent()
        || host.inventory().volumes().stream()
            .filter(other -> !other.isSnapshot() && !other.uuid().equals(volume.uuid()))
            .anyMatch(other -> fileSystemUuid(other).equals(uuid));
  }

  private static Optional<String> fileSystemUuid(Volume volume) {
    return Optional.ofNullable(volume.fileSystem()).map(FileSystem::uuid);
  }

  private void readOnlyMount(Volume volume, Checkup.LogicalVolume facts) {
    var fileSystem = volume.fileSystem();
    if (fileSystem == null
        || !facts.mountedReadOnly()
        || volume.readOnly()
        || volume.isSnapshot()) {
      return;
    }
    findings.note(
        Trouble.MOUNTED_READ_ONLY,
        host.name(volume),
        "%s could be written and is mounted read-only at %s"
            .formatted(host.name(volume), fileSystem.mountPoint()),
        "If nobody wanted that, the file system met an error and turned itself off: see the"
            + " kernel's log, unmount and check it.",
        List.of(look("dmesg"), look("findmnt " + quoted(String.valueOf(fileSystem.mountPoint())))));
  }

  /// An extension that ended before its file system had grown.
  private void behind(Volume volume, Checkup.LogicalVolume facts) {
    var fileSystem = volume.fileSystem();
    var spanned = facts.fileSystemBytes();
    long unit = host.groupOf(volume).map(Pool::unitBytes).orElse(0L);
    if (fileSystem == null
        || spanned == null
        || volume.isSnapshot()
        || volume.sizeBytes() - spanned < Math.max(1, unit)) {
      return;
    }
    var advice = host.advisor().propose(new Change.GrowFileSystem(volume.uuid()));
    if (advice.isEmpty()) {
      // The rest is too small for the file system to use.
      return;
    }
    findings.warning(
        Trouble.FILE_SYSTEM_BEHIND,
        host.name(volume),
        "%s has %s and its %s file system only %s"
            .formatted(
                host.name(volume),
                roughBytes(volume.sizeBytes()),
                fileSystem.type(),
                roughBytes(spanned)),
        "The volume was extended and what lies on it was not: the difference is of no use.",
        advice);
  }
}
