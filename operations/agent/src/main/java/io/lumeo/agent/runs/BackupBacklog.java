package io.lumeo.agent.runs;

import io.lumeo.agent.backup.RepositoryPlacement;
import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.configuration.settings.BackupSettings;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.backup.BackupGroup;
import io.lumeo.copies.backup.SnapshotUploader;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.copies.objects.ObjectLockRequest;
import io.lumeo.policies.CronSchedule;
import io.lumeo.policies.RetentionCandidate;
import io.lumeo.policies.RetentionPlan;
import io.lumeo.policies.RetentionPlanner;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.Timeline;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Backs up the snapshots that wait for one destination, and expires old backups.
///
/// The state is in tags. A policy creates each snapshot with a hold for every destination. The hold
/// is released when the snapshot is backed up, or when newer snapshots mean that the destination's
/// retention would not keep it. The latest snapshot that was backed up gets the base hold.
record BackupBacklog(BackupDestination destination) {
  /// Releases the holds that are not needed, without contacting the repository.
  ///
  /// @return the snapshots that still wait, oldest first
  List<Volume> releaseUnneeded(Inventory inventory) throws StorageException {
    var waiting = new ArrayList<Volume>();
    // A snapshot that is not due yet must not displace one that is.
    for (var group :
        held(inventory, settings().id()).collect(Collectors.partitioningBy(this::isDue)).values()) {
      waiting.addAll(releaseUnwanted(inventory, group, List.of()));
    }
    var needed = VolumeSelection.uuids(destination.volumes(inventory));
    waiting.forEach(snapshot -> needed.add(SnapshotCopier.originOf(snapshot)));
    for (var base : held(inventory, settings().baseHold()).toList()) {
      if (!needed.contains(SnapshotCopier.originOf(base))) {
        destination.changeHolds(base, List.of(), List.of(settings().baseHold()));
      }
    }
    waiting.sort(Comparator.comparing(SnapshotCopier::takenAt));
    return waiting;
  }

  /// The first time of the schedule from the snapshot's own scheduled time on, so that equal
  /// schedules do not race.
  Instant dueAt(Volume snapshot) {
    var run = SnapshotTags.run(snapshot.tags());
    var scheduledAt = run == null ? SnapshotCopier.takenAt(snapshot) : run.scheduledAt();
    return settings()
        .schedule()
        .filter(_ -> !Timeline.isInFuture(scheduledAt, destination.context().now()))
        .map(schedule ->
            CronSchedule.parse(schedule, settings().id())
                .next(scheduledAt.minusSeconds(1), settings().retention().zone()))
        .orElse(Instant.MIN);
  }

  boolean isDue(Volume snapshot) {
    return !dueAt(snapshot).isAfter(destination.context().now());
  }

  /// Backs up snapshots. One that fails does not keep the others from being tried.
  ///
  /// @param onDone receives the name of each snapshot that is backed up or expired, and a summary
  /// @throws StorageException the first failure
  void backUp(Inventory inventory, List<Volume> due, BiConsumer<String, String> onDone)
      throws IOException {
    var histories =
        due.stream()
            .map(snapshot -> VolumeBackup.historyOf(inventory, snapshot))
            .collect(Collectors.toSet());
    List<VolumeBackup> existing;
    try {
      existing = expirable(histories);
    } catch (StorageException failure) {
      if (!due.isEmpty() && !(failure instanceof Cancelled)) {
        destination.run().recordFailure(destination.context().host(), settings().id(), failure);
      }
      throw failure;
    }
    var failures = new ArrayList<StorageException>();
    for (var snapshot : releaseUnwanted(inventory, due, existing)) {
      try {
        backUp(snapshot.uuid(), onDone);
      } catch (Cancelled | StorageException.Unavailable stop) {
        throw stop;
      } catch (StorageException failure) {
        failures.add(failure);
      }
    }
    expire(expirable(histories))
        .forEach(backup ->
            onDone.accept(
                backup.name(), "its backup in %s has expired".formatted(settings().name())));
    if (!failures.isEmpty()) {
      throw failures.getFirst();
    }
  }

  /// Reports the snapshots that another process backed up between two inventories.
  void reportBackedUpBetween(Inventory before, Inventory after, BiConsumer<String, String> onDone)
      throws StorageException {
    Predicate<Volume> isReleased =
        snapshot -> !snapshot.tags().contains(VolumeTags.hold(settings().id()));
    var repository = destination.repository().name();
    for (var backup :
        destination.backups(
            one -> before.volume(one.snapshotUuid()).filter(isReleased).isEmpty())) {
      after
          .volume(backup.snapshotUuid())
          .filter(isReleased)
          .ifPresent(snapshot ->
              onDone.accept(
                  after.displayNameOf(snapshot),
                  "backed up to %s as %s (%s) by the agent"
                      .formatted(repository, backup.name(), backup.shortId())));
    }
  }

  /// A damaged backup must not take the place of a good one, so it stays until it is repaired or
  /// forgotten. Those of a salvaged volume expire, because each run adds one.
  private List<VolumeBackup> expirable(Set<String> histories) throws StorageException {
    var catalog = destination.context().catalog().read();
    return destination.backups(backup ->
        histories.contains(backup.history())
            && catalog.owns(backup.version())
            && (backup.salvaged() ? backup.damage() == null : !catalog.isDamaged(backup)));
  }

  private void backUp(String uuid, BiConsumer<String, String> onDone) throws IOException {
    var context = destination.context();
    var inventory = context.system().basicInventory();
    var snapshot = inventory.volume(uuid).orElse(null);
    if (snapshot == null || !snapshot.tags().contains(VolumeTags.hold(settings().id()))) {
      return; // another process has backed it up, or an administrator has released it
    }
    RepositoryPlacement.requireOutside(
        context.host(), snapshot.pool(), destination.session().address());
    var retention =
        settings()
            .lockFor()
            .map(period ->
                ObjectLockRequest.of(
                    ObjectLockRequest.Mode.valueOf(settings().lockMode().name()),
                    context.now(),
                    period));
    var options =
        new SnapshotUploader.UploadOptions(
            snapshot.name(),
            settings().id(),
            retention.orElse(null),
            null,
            groupOf(snapshot).orElse(null),
            List::of);
    var done =
        destination
            .run()
            .create(
                context.host(),
                inventory,
                snapshot,
                destination.session(),
                options,
                destination.progress());
    destination.reconcile();
    moveBase(inventory, snapshot);
    onDone.accept(
        inventory.displayNameOf(snapshot), BackupRun.summarize(destination.repository(), done));
  }

  private Optional<BackupGroup> groupOf(Volume snapshot) {
    return Optional.ofNullable(SnapshotTags.run(snapshot.tags()))
        .flatMap(run ->
            SnapshotTags.groupSize(snapshot.tags())
                .map(size ->
                    new BackupGroup(
                        SnapshotUploader.hostOf(destination.context().system()),
                        settings().id(),
                        run.scheduledAt(),
                        size)));
  }

  /// The snapshot's own hold goes last, so that an interruption repeats these steps.
  private void moveBase(Inventory inventory, Volume snapshot) throws StorageException {
    var base = List.of(settings().baseHold());
    boolean isLatest = true;
    for (var other : held(inventory, settings().baseHold()).toList()) {
      if (!other.equals(snapshot)
          && SnapshotCopier.originOf(other).equals(SnapshotCopier.originOf(snapshot))) {
        if (Timeline.isOlder(snapshot, other)) {
          isLatest = false;
        } else {
          destination.changeHolds(other, List.of(), base);
        }
      }
    }
    destination.changeHolds(snapshot, isLatest ? base : List.of(), List.of(settings().id()));
  }

  /// Returns the others. A snapshot that has a backup is uploaded again, which repairs that.
  private List<Volume> releaseUnwanted(
      Inventory inventory, List<Volume> snapshots, List<VolumeBackup> backups)
      throws StorageException {
    var candidates = new HashMap<String, RetentionCandidate>();
    backups.forEach(backup ->
        candidates.put(
            backup.snapshotUuid(),
            candidate(backup.snapshotUuid(), backup.history(), backup.takenAt())
                .markedIfSalvaged(backup.salvaged())));
    snapshots.stream()
        .filter(Volume::readOnly)
        .forEach(one ->
            candidates.put(
                one.uuid(),
                candidate(
                        one.uuid(),
                        VolumeBackup.historyOf(inventory, one),
                        SnapshotCopier.takenAt(one))
                    .markedIfSalvaged(one.tags().contains(VolumeTags.SALVAGED))));
    var kept =
        plan(candidates.values()).kept().stream()
            .map(RetentionCandidate::uuid)
            .collect(Collectors.toSet());
    var misdated = VolumeSelection.misdatedNewest(inventory);
    var wanted = new ArrayList<Volume>();
    for (var snapshot : snapshots) {
      if (snapshot.readOnly()
          && (kept.contains(snapshot.uuid()) || misdated.contains(snapshot.uuid()))) {
        wanted.add(snapshot);
      } else {
        destination.changeHolds(snapshot, List.of(), List.of(settings().id()));
      }
    }
    return wanted;
  }

  /// The backups that retention deletes, if it is applied to each series.
  private List<VolumeBackup> deletions(
      List<VolumeBackup> backups, Function<VolumeBackup, String> series) {
    var misdated =
        backups.stream().collect(Collectors.groupingBy(series)).values().stream()
            .flatMap(all -> VolumeBackup.timeline(all).misdatedNewest().stream())
            .map(VolumeBackup::id)
            .collect(Collectors.toSet());
    var deletions =
        plan(
                backups.stream()
                    .map(backup ->
                        candidate(backup.id(), series.apply(backup), backup.takenAt())
                            .markedIfSalvaged(backup.salvaged())
                            .markedIfMisdated(misdated))
                    .toList())
            .deletions()
            .stream()
            .map(RetentionCandidate::uuid)
            .collect(Collectors.toSet());
    return backups.stream().filter(backup -> deletions.contains(backup.id())).toList();
  }

  /// Complete groups are a series of their own, in which no incomplete one can displace them.
  private Set<BackupGroup> keptGroups() throws StorageException {
    var catalog = destination.context().catalog().read();
    var groups = BackupGroup.completeIn(destination.backups(backup -> !catalog.isDamaged(backup)));
    var kept = new HashSet<>(groups.keySet());
    deletions(groups.values().stream().map(List::getFirst).toList(), VolumeBackup::host)
        .forEach(backup -> kept.remove(backup.group()));
    return kept;
  }

  private List<VolumeBackup> expire(List<VolumeBackup> backups) throws IOException {
    var expired = new ArrayList<>(deletions(backups, VolumeBackup::history));
    if (expired.stream().anyMatch(backup -> backup.group() != null)) {
      var kept = keptGroups();
      expired.removeIf(backup -> kept.contains(backup.group()));
    }
    if (!expired.isEmpty() && destination.session().store().isAppendOnly()) {
      return List.of(); // its server decides what to keep
    }
    if (!expired.isEmpty()) {
      var repository = destination.repository();
      var title =
          "%s in %s"
              .formatted(
                  expired.stream().map(VolumeBackup::name).collect(Collectors.joining(", ")),
                  repository.name());
      destination
          .run()
          .audit()
          .recorded(
              "backup.forget",
              destination.context().host(),
              settings().id(),
              title,
              () -> {
                destination
                    .session()
                    .forget(
                        expired.stream().map(VolumeBackup::resticId).collect(Collectors.toSet()),
                        expired);
                return title;
              },
              Function.identity());
    }
    return expired;
  }

  private RetentionPlan plan(Collection<RetentionCandidate> candidates) {
    return RetentionPlanner.plan(
        candidates,
        settings().retention(),
        destination.context().now(),
        destination.context().clockMoved().get());
  }

  private RetentionCandidate candidate(String id, String volume, Instant takenAt) {
    return RetentionCandidate.planned(id, volume, takenAt, settings().id());
  }

  /// Another installation's policy may have the same id.
  private static Stream<Volume> held(Inventory inventory, String holder) {
    return VolumeSelection.snapshotVolumes(inventory)
        .filter(snapshot -> snapshot.tags().contains(VolumeTags.hold(holder)))
        .filter(snapshot ->
            !VolumeTags.hasPolicy(snapshot.tags()) || SnapshotTags.run(snapshot.tags()) != null);
  }

  private BackupSettings settings() {
    return destination.settings();
  }
}
