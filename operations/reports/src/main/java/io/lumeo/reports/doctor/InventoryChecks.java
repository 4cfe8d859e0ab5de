package io.lumeo.reports.doctor;

import static io.lumeo.problem.Remedy.manual;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.policies.AdmissionDecision;
import io.lumeo.policies.SnapshotAdmissionChecker;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.NbdCertificateCheck;
import io.lumeo.storage.health.ProblemCollector;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.naming.Timeline;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The checks that need only an inventory, and so hold for every system.
record InventoryChecks(RemedyAdvisor advisor, ProblemCollector problems) {
  /// A file system above this usage will soon need an extension.
  private static final double EXTENSION_LIKELY_RATIO = 0.70;

  /// A classic snapshot slows every write for as long as it exists. Those of policies expire.
  private static final Duration CLASSIC_SNAPSHOT_AGE = Duration.ofDays(14);

  /// Longer than the twelve months that are kept by default, with a month to spare.
  private static final Duration THIN_SNAPSHOT_AGE = Duration.ofDays(400);

  private static final Duration MAX_CLOCK_SKEW = Duration.ofHours(1);

  private static final int MAX_MANUAL_CLASSIC_SNAPSHOTS = 2;
  private static final int MAX_NAMES = 5;

  void run() {
    var inventory = advisor.inventory();
    var classic =
        inventory.volumes().stream()
            .filter(volume -> volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT)
            .collect(Collectors.groupingBy(volume -> String.valueOf(volume.origin())));
    inventory.pools().forEach(this::checkSnapshotAdmission);
    inventory.pools().forEach(this::checkDamage);
    inventory.pools().forEach(this::checkChecksums);
    inventory.pools().forEach(this::checkIoErrors);
    checkFreezes();
    NbdCertificateCheck.ofClients(inventory).forEach(problems::add);
    for (var volume : inventory.volumes()) {
      if (volume.kind() != Volume.Kind.CLASSIC_SNAPSHOT) {
        checkHealth(volume);
      }
      checkMount(volume);
      checkLeftovers(volume);
      if (volume.isSnapshot()) {
        checkAge(volume);
      } else {
        checkClassicSnapshots(volume, classic.getOrDefault(volume.uuid(), List.of()));
      }
    }
  }

  /// Only a pool that is extended from another one refuses snapshots above its threshold.
  private void checkSnapshotAdmission(Pool pool) {
    var state = pool.health().state();
    if (pool.parent() != null
        && (state == HealthStatus.State.OK || state == HealthStatus.State.DEGRADED)
        && SnapshotAdmissionChecker.checkThin(pool) instanceof AdmissionDecision.Refused refused
        && advisor.inventory().volumes().stream().anyMatch(any -> any.pool().equals(pool.uuid()))) {
      problems.add(
          ProblemCode.SNAPSHOTS_REFUSED,
          pool,
          refused.reason().text(),
          SnapshotAdmissionChecker.isDataOverThreshold(pool)
              ? advisor.extendData(pool)
              : advisor.extendMetadata(pool));
    }
  }

  private void checkDamage(Pool pool) {
    var damaged =
        advisor.inventory().volumesStoredIn(pool).stream()
            .filter(volume ->
                volume.pool().equals(pool.uuid()) && !VolumeDamage.rangesOf(volume).isEmpty())
            .sorted(Comparator.comparing(Volume::isSnapshot))
            .toList();
    if (damaged.isEmpty()) {
      return;
    }
    var names = new VolumeNameResolver(advisor.inventory());
    var name = advisor.inventory().nameOf(pool);
    var remedy =
        pool.supports(StorageCapability.REPAIR_DATA)
            ? RemedyAction.REPAIR_POOL_DATA
                .of(name)
                .withInstruction("Repair the data from a backup or copy: {command}")
            : RemedyAction.SCRUB_POOL
                .of(name)
                .withInstruction(
                    "Restore the volumes from a backup, delete the damaged snapshots, and check again: {command}");
    problems.add(
        ProblemCode.POOL_DATA_DAMAGED,
        pool,
        damaged.stream()
            .limit(MAX_NAMES)
            .map(volume ->
                "%s is damaged at %s"
                    .formatted(
                        names.pathWithPool(volume),
                        DamageMark.describe(VolumeDamage.rangesOf(volume))))
            .collect(
                Collectors.joining(
                    "; ",
                    "",
                    damaged.size() > MAX_NAMES
                        ? "; and %d more".formatted(damaged.size() - MAX_NAMES)
                        : "")),
        List.of(advisor.targeted(remedy), manual("Check the disk under the pool.")));
  }

  /// The next snapshot that is frozen resolves the problem.
  private void checkFreezes() {
    var inventory = advisor.inventory();
    inventory.volumes().stream()
        .filter(one -> one.isSnapshot() && one.tags().contains(VolumeTags.FREEZE_FAILED))
        .flatMap(snapshot -> inventory.volume(String.valueOf(snapshot.origin())).stream())
        .distinct()
        .filter(volume -> !VolumeTags.isInTrash(volume.tags()))
        .forEach(this::checkLastFreeze);
  }

  private void checkLastFreeze(Volume volume) {
    var snapshots =
        advisor.inventory().snapshotsOf(volume.uuid()).stream()
            .filter(one -> !VolumeTags.isInTrash(one.tags()))
            .toList();
    Timeline.ofSnapshots(snapshots).oldestFirst().reversed().stream()
        .findFirst()
        .filter(last -> last.tags().contains(VolumeTags.FREEZE_FAILED))
        .ifPresent(last ->
            problems.add(
                ProblemCode.SNAPSHOT_FREEZE_FAILED,
                volume,
                "%s could not be frozen for its latest snapshot %s"
                    .formatted(name(volume), last.name()),
                List.of(
                    manual(
                        "Check that the host that has mounted it is up and runs the root helper, then take another snapshot."))));
  }

  private void checkChecksums(Pool pool) {
    var checksums = pool.checksums();
    if (checksums == null || pool.data().usedBytes() == 0) {
      return;
    }
    var scrub =
        RemedyAction.SCRUB_POOL
            .of(advisor.inventory().nameOf(pool))
            .withInstruction("Without a server, compute them with: {command}");
    switch (checksums.state()) {
      case UNAVAILABLE ->
          problems.add(
              ProblemCode.POOL_CHECKSUMS_MISSING,
              pool,
              "its checksum file could not be written",
              List.of(manual("Free space on its disk, and start it again without --read-only.")));
      case BUILDING ->
          problems.add(
              ProblemCode.POOL_CHECKSUMS_MISSING,
              pool,
              "checksums have been computed for %d%% of its data"
                  .formatted(checksums.builtPercent()),
              List.of(advisor.targeted(scrub)));
      case UNCONFIRMED, COMPLETE -> {}
    }
  }

  private void checkIoErrors(Pool pool) {
    var errors = pool.ioErrors();
    if (errors != null && !errors.isEmpty()) {
      var name = advisor.inventory().nameOf(pool);
      problems.add(
          ProblemCode.POOL_IO_ERRORS,
          pool,
          errors.describe(),
          Stream.of(
                  RemedyAction.MOVE_POOL
                      .of("DIRECTORY")
                      .withInstruction("Move the pool to another disk: {command}"),
                  RemedyAction.CLEAR_POOL_ERRORS
                      .of(name)
                      .withInstruction("If the disk is healthy, reset the counts: {command}"))
              .map(advisor::targeted)
              .toList());
    }
  }

  private void checkHealth(Volume volume) {
    var reason = volume.health().reason();
    switch (volume.health().state()) {
      case OK, UNKNOWN -> {}
      case WARNING -> {
        if (volume.isAtQuota()) {
          problems.add(ProblemCode.VOLUME_AT_QUOTA, volume, reason, List.of());
        }
      }
      case DEGRADED -> problems.add(ProblemCode.VOLUME_DEGRADED, volume, reason, List.of());
      case OUT_OF_SPACE, READ_ONLY, INVALID, FAILED ->
          problems.add(
              ProblemCode.VOLUME_FAILED,
              volume,
              reason,
              advisor.inventory().pool(volume.pool()).map(advisor::log).orElse(List.of()));
    }
  }

  private void checkMount(Volume volume) {
    var fileSystem = volume.fileSystem();
    var path = fileSystem == null ? null : fileSystem.mountPoint();
    if (fileSystem == null || path == null) {
      return;
    }
    switch (fileSystem.state()) {
      case UNMOUNTED, READ_WRITE -> {}
      case READ_ONLY -> problems.exempt(ProblemCode.FILE_SYSTEM_FULL, volume.uuid());
      case WAITING ->
          problems.add(
              ProblemCode.MOUNT_WAITING,
              volume,
              "the mount of %s at %s is waiting: %s"
                  .formatted(name(volume), path, fileSystem.problem()),
              List.of(
                  manual("Start the volume's server, or restore the connection to it."),
                  RemedyAction.UNMOUNT_VOLUME
                      .of(path)
                      .withInstruction(
                          "Or fail its I/O and discard its unwritten data: {command} --force")));
      case FAILED ->
          problems.add(
              ProblemCode.MOUNT_FAILED,
              volume,
              "the mount of %s at %s has failed: %s"
                  .formatted(name(volume), path, fileSystem.problem()),
              List.of(
                  advisor.targeted(
                      RemedyAction.REMOUNT_VOLUME
                          .of(name(volume), path)
                          .withInstruction(
                              "Stop the programs that use it, then replace the mount: {command}")),
                  manual("If a container uses it, recreate the container or pod instead.")));
    }
  }

  private void checkLeftovers(Volume volume) {
    VolumeTags.trashedUntilIn(volume.tags())
        .filter(until -> until.isBefore(advisor.inventory().takenAt()))
        .ifPresent(until ->
            problems.add(
                ProblemCode.TRASH_EXPIRED,
                volume,
                "%s is still in the trash, although it expired at %s"
                    .formatted(name(volume), until),
                advisor.propose(new Change.Purge(volume.uuid()))));
    if (volume.tags().contains(VolumeTags.VERIFY)) {
      problems.add(
          ProblemCode.INSPECTION_LEFT,
          volume,
          "%s is a temporary clone from a verification".formatted(name(volume)),
          List.of(
              advisor.targeted(RemedyAction.LIST_PLANS.of().readOnly()),
              manual(
                  "Resume the unfinished plan that created the clone; a running agent does"
                      + " this automatically.")));
    }
  }

  private void checkAge(Volume snapshot) {
    var created = snapshot.createdAt();
    if (created == null
        || snapshot.tags().stream().anyMatch(tag -> tag.startsWith(VolumeTags.hold("")))) {
      return;
    }
    var age = Duration.between(created, advisor.inventory().takenAt());
    boolean classic = snapshot.kind() == Volume.Kind.CLASSIC_SNAPSHOT;
    var state = snapshot.health().state();
    if (age.compareTo(MAX_CLOCK_SKEW.negated()) < 0) {
      problems.add(
          ProblemCode.SNAPSHOT_FROM_THE_FUTURE,
          snapshot,
          "snapshot %s has a creation time in the future: %s".formatted(name(snapshot), created),
          List.of(advisor.inspect("timedatectl")));
    } else if (age.compareTo(
                classic && !VolumeTags.hasPolicy(snapshot.tags())
                    ? CLASSIC_SNAPSHOT_AGE
                    : THIN_SNAPSHOT_AGE)
            > 0
        && state != HealthStatus.State.INVALID
        && state != HealthStatus.State.FAILED) {
      problems.add(
          ProblemCode.SNAPSHOT_OLD,
          snapshot,
          !classic,
          "snapshot %s is %d days old".formatted(name(snapshot), age.toDays()),
          advisor.remove(snapshot));
    }
  }

  private void checkClassicSnapshots(Volume origin, List<Volume> snapshots) {
    // A policy's count was accepted with its cost, and an invalid snapshot copies nothing.
    var manual =
        snapshots.stream()
            .filter(it ->
                !VolumeTags.hasPolicy(it.tags())
                    && it.health().state() != HealthStatus.State.INVALID)
            .toList();
    if (manual.size() > MAX_MANUAL_CLASSIC_SNAPSHOTS) {
      problems.add(
          ProblemCode.TOO_MANY_CLASSIC_SNAPSHOTS,
          origin,
          "%s has %d classic snapshots".formatted(name(origin), snapshots.size()),
          remove(
              manual.stream()
                  .sorted(Comparator.comparing(Volume::name))
                  .skip(MAX_MANUAL_CLASSIC_SNAPSHOTS)));
    }
    var usage = origin.fileSystem() == null ? null : origin.fileSystem().usage();
    if (usage != null
        && usage.ratio() >= EXTENSION_LIKELY_RATIO
        && origin.active()
        && !snapshots.isEmpty()) {
      problems.add(
          ProblemCode.EXTENSION_BLOCKED,
          origin,
          "%s is %s full and cannot be extended while it is active and has classic snapshots"
              .formatted(name(origin), HumanFormat.percent(usage.ratio())),
          remove(snapshots.stream()));
    }
  }

  private List<Remedy> remove(Stream<Volume> volumes) {
    return volumes.flatMap(volume -> advisor.remove(volume).stream()).toList();
  }

  private String name(Volume volume) {
    return advisor.inventory().displayNameOf(volume);
  }
}
