package io.lumeo.agent.migration;

import io.lumeo.agent.runs.CopyTarget;
import io.lumeo.agent.runs.Hooks;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.VolumeSelection;
import io.lumeo.common.Progress;
import io.lumeo.configuration.settings.Hook;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.Selector;
import io.lumeo.storage.FileSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Busy;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.OwnTags;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Finishes a [Migration], whose locks the caller holds. For one use.
///
/// ```text
/// writer gone -> fence -> last snapshot, carried -> unchanged? -> clone -> tag -> name -> unchanged? -> tidy
///                  ^-------- a failure takes the fence away --------^
/// ```
///
/// The new volume's name is the commit. Before it nothing counts, and another attempt starts over
/// with what has arrived; after it another attempt only does the rest, and never carries again. The
/// old volume's [tag][Migration#departureTag] tells that even when the new one is gone.
public final class Cutover {
  private static final Duration BETWEEN_LOOKS = Duration.ofSeconds(1);

  private final MigrationRun run;
  private final Migration migration;
  private final Progress progress;
  private final Consumer<Stage> stages;
  private long carriedBytes;

  /// What a finish is doing, in their order. It leaves out those that it does not need.
  public enum Stage {
    CHECKING,
    CATCHING_UP,
    STOPPING_WRITER,
    AWAITING_WRITER,
    FENCING,
    CARRYING,
    COMPARING,
    CREATING,
    CONFIRMING,
    TIDYING
  }

  /// A finished migration.
  ///
  /// @param volume the new one
  /// @param old the one that it was, unless that was deleted meanwhile
  /// @param lastSnapshot of the old one, by which moving back carries only the difference
  /// @param carriedBytes while the old one was fenced
  /// @param unselecting the ids of the policies that were for the old one and are not for the new
  /// @param left what could not be deleted, in sentences
  /// @param here the source as it was last seen
  /// @param there the same of the target
  public record Finished(
      Volume volume,
      Optional<Volume> old,
      Optional<Volume> lastSnapshot,
      long carriedBytes,
      List<String> unselecting,
      List<String> left,
      Inventory here,
      Inventory there) {}

  /// @param stages hears of each as it begins
  public Cutover(MigrationRun run, Progress progress, Consumer<Stage> stages) {
    this.run = run;
    this.migration = run.migration();
    this.progress = progress;
    this.stages = stages;
  }

  /// Refuses what [#finish] would refuse at once. Nothing is changed.
  ///
  /// @param mayBeInUse whether the writer will be stopped or waited for
  public void rehearse(boolean mayBeInUse) throws StorageFailure, IOException {
    var here = run.here();
    var there = run.there();
    if (migration.isCommitted(here, there)) {
      var _ = arrived(there);
    } else {
      check(here, there, mayBeInUse);
    }
  }

  private void check(Inventory here, CopyTarget there, boolean mayBeInUse)
      throws StorageFailure, IOException {
    run.check(here, there);
    if (!mayBeInUse) {
      checkUnused();
    }
  }

  /// Moves the volume for good. The caller then removes the policy.
  ///
  /// @param stop stops the writer, on the host that has the volume
  /// @param patience how long the writer is waited for
  /// @throws Busy if the volume is in use, or was written to before the new one had its name
  /// @throws StorageFailure.Refused if it was written to afterwards, or the new one is gone
  /// @throws StorageFailure.Cancelled if a cancel comes before the volume is fenced
  public Finished finish(Optional<Hook> stop, Duration patience)
      throws StorageFailure, IOException, InterruptedException {
    return run.recorded(
        "migration.finish",
        () -> {
          stages.accept(Stage.CHECKING);
          var here = run.settle(run.context().host());
          var there = run.settleTarget();
          if (!migration.isCommitted(here, there)) {
            check(here, there, stop.isPresent() || patience.isPositive());
            stopWriter(here, stop, patience);
            commit(draftBehindFence(hasDrafts(here) || hasDrafts(there.inventory())));
          }
          return conclude();
        });
  }

  /// Only a finish makes them, so the answer holds for as long as the locks do.
  private boolean hasDrafts(Inventory side) {
    return side.volumes().stream().anyMatch(one -> one.tags().contains(migration.tag()));
  }

  /// As much as possible is carried while the writer still runs.
  private void stopWriter(Inventory here, Optional<Hook> stop, Duration patience)
      throws StorageFailure, IOException, InterruptedException {
    if (isInUse()) {
      stages.accept(Stage.CATCHING_UP);
      var _ = run.catchUp(progress);
    } else if (migration.isFenced(here)) {
      return; // a finish that was killed has stopped it
    }
    var context = run.context();
    giveWayToCancel();
    if (stop.isPresent()) {
      stages.accept(Stage.STOPPING_WRITER);
      var hooks = new Hooks(context, ResolvedPolicy.of(migration.policy()), context.now());
      var result = hooks.stop(stop.get());
      if (!result.isGood()) {
        throw new StorageFailure.CommandFailed(result.words());
      }
    }
    var time = context.state().time();
    long began = time.nanos();
    var isInUse = isInUse();
    if (isInUse && patience.isPositive()) {
      stages.accept(Stage.AWAITING_WRITER);
    }
    while (isInUse && Duration.ofNanos(time.nanos() - began).compareTo(patience) < 0) {
      if (progress.isCancelled()) {
        throw new StorageFailure.Cancelled("waiting was stopped; the volume has not moved");
      }
      giveWayToCancel();
      time.newWakeup().await(BETWEEN_LOOKS);
      isInUse = isInUse();
    }
    giveWayToCancel();
    if (isInUse) {
      checkUnused();
    }
  }

  private void giveWayToCancel() throws StorageFailure {
    if (MigrationLocks.isCancelWaiting(run.context(), migration)) {
      throw new StorageFailure.Cancelled(
          "somebody is cancelling the migration; the volume has not moved");
    }
  }

  private boolean isInUse() throws StorageFailure {
    return run.context().system().isInUse(migration.settings().volume());
  }

  private void checkUnused() throws StorageFailure {
    if (isInUse()) {
      var here = run.context().system().inventory();
      var volume = run.volume(here);
      var name = here.nameOf(volume);
      var use =
          Optional.ofNullable(volume.fileSystem())
              .map(FileSystem::mountPoint)
              .map(place -> "%s is mounted at %s".formatted(name, place))
              .orElse("%s is in use".formatted(name));
      throw new Busy("%s; stop what uses it, and finish again".formatted(use));
    }
  }

  /// Makes the new volume under a name that nobody looks for.
  private Volume draftBehindFence(boolean hasDrafts) throws StorageFailure, IOException {
    try {
      stages.accept(Stage.FENCING);
      var left = hasDrafts ? run.deleteDrafts() : List.<String>of();
      if (!left.isEmpty()) {
        throw new Busy(left.getFirst());
      }
      var old = fence();
      stages.accept(Stage.CARRYING);
      var copied = run.catchUp(progress);
      carriedBytes = copied.carriedBytes();
      stages.accept(Stage.COMPARING);
      var there = run.there();
      var last = lastSnapshot(there, copied.volume());
      stages.accept(Stage.CREATING);
      var draft = draft(there, copied.volume(), old, last);
      run.markDeparture();
      return draft;
    } catch (StorageFailure | IOException | RuntimeException failure) {
      unfenceAfter(failure, false);
      throw failure;
    }
  }

  private void commit(Volume draft) throws StorageFailure {
    try {
      run.apply(run.target(), new Change.Rename(draft.uuid(), migration.settings().name()));
    } catch (StorageFailure failure) {
      if (unfenceAfter(failure, true)) {
        throw failure;
      }
    }
  }

  /// Takes the fence away, unless the new volume has its name in spite of the failure.
  ///
  /// @return whether it did
  private boolean unfenceAfter(Exception failure, boolean mayHaveArrived) throws StorageFailure {
    try {
      if (mayHaveArrived && migration.isCommitted(run.here(), run.settleTarget())) {
        return false;
      }
      run.unfence();
      return true;
    } catch (StorageFailure stillFenced) {
      failure.addSuppressed(stillFenced);
      throw new StorageFailure.Partial(
          "%s; the volume stays fenced until the migration is finished or cancelled"
              .formatted(failure.getMessage()),
          failure);
    }
  }

  /// Whoever came before the new name is seen afterwards.
  ///
  /// @return the volume as it was before
  private Volume fence() throws StorageFailure {
    var here = run.here();
    var volume = run.volume(here);
    var host = run.context().host();
    if (!migration.isFenced(here, volume)) {
      run.apply(host, new Change.Rename(volume.uuid(), migration.fencedName(here, volume)));
    }
    run.applyIfSupported(host, new Change.Activate(volume.uuid(), false));
    checkUnused();
    return volume;
  }

  /// Takes the snapshot that stays, and proves that the copy with this uuid holds the same.
  private Volume lastSnapshot(CopyTarget there, String copy) throws StorageFailure {
    var copied = there.inventory().volume(copy).flatMap(whole -> OwnTags.copiedIn(whole.tags()));
    checkUnused();
    var here = run.here();
    var volume = run.volume(here);
    var name = migration.marked(here, volume.pool(), migration.source().name() + "-last-");
    var last =
        run.snapshot(
            run.context().host(), here, volume, name, new TreeSet<>(List.of(migration.tag())));
    var before = copied.flatMap(here::volume);
    if (before.isEmpty() || differ(last, before.get())) {
      throw new Busy(
          "%s was written to while its last snapshot was carried, so it has not moved; stop what uses it, and finish again"
              .formatted(migration.source().name()));
    }
    return last;
  }

  private boolean differ(Volume snapshot, Volume older) throws StorageFailure {
    return snapshot.sizeBytes() != older.sizeBytes()
        || !run.context().system().delta(snapshot.uuid(), older.uuid()).isEmpty();
  }

  /// Its first snapshot is the base for moving back. The copy is not: few systems can compare a
  /// clone with its origin.
  private Volume draft(CopyTarget there, String copy, Volume old, Volume last)
      throws StorageFailure {
    var tags = MigrationRun.tagsOfPeople(old);
    tags.add(migration.tag());
    var clone = new Change.CreateClone(copy, migration.draftName(there), false, tags);
    var draft = run.make(run.target(), clone, copy);
    run.snapshot(
        run.target(),
        there.inventory(),
        draft,
        migration.marked(there.inventory(), draft.pool(), migration.settings().name() + "-first-"),
        new TreeSet<>(List.of(migration.tag(), OwnTags.sameAs(last.uuid()))));
    return draft;
  }

  /// What follows the commit; all of it can be repeated.
  private Finished conclude() throws StorageFailure {
    stages.accept(Stage.CONFIRMING);
    run.activate(arrived(run.there()));
    var here = run.here();
    var old = migration.volumeIn(here);
    var last =
        here.snapshotsOf(migration.settings().volume()).stream()
            .filter(one -> one.tags().contains(migration.tag()))
            .findFirst();
    if (old.isPresent()) {
      checkUnused();
      if (last.isEmpty() || differ(run.snapshot(here), last.get())) {
        throw writtenAfterCommit(here.nameOf(old.get()));
      }
    }
    stages.accept(Stage.TIDYING);
    var there = run.there();
    var volume = arrived(there);
    var left = run.deleteSnapshotsAndCopies(there);
    var unselecting =
        run.context().configuration().policies().stream()
            .filter(policy ->
                !policy.id().equals(migration.id())
                    && old.filter(was -> wasFor(policy, here, was)).isPresent()
                    && !ResolvedPolicy.of(policy)
                        .volumes(run.target().name(), there.inventory())
                        .contains(volume))
            .map(PolicySettings::id)
            .toList();
    return new Finished(
        volume, old, last, carriedBytes, unselecting, left, here, there.inventory());
  }

  /// The new volume may have been in use for days, if a finish was killed.
  private StorageFailure writtenAfterCommit(String old) throws StorageFailure {
    return new StorageFailure.Refused(
        "%s has moved, but %s may have been written to since; %s; to do without it, cancel the migration, which leaves both volumes"
            .formatted(
                migration.source().name(),
                old,
                isNewUntouched()
                    ? "to carry that, cancel the migration, delete the new volume and move the old one anew"
                    : "so may the new volume, so delete neither before you have compared them"));
  }

  private boolean isNewUntouched() throws StorageFailure {
    var there = run.there();
    var volume = arrived(there);
    var system = run.target().system();
    var first =
        there.inventory().snapshotsOf(volume.uuid()).stream()
            .filter(one -> OwnTags.sameAsIn(one.tags()).isPresent())
            .findFirst();
    if (first.isEmpty() || system.isInUse(volume.uuid())) {
      return false;
    }
    var name = migration.marked(there.inventory(), volume.pool(), "lumeo-check-");
    var now = run.snapshot(run.target(), there.inventory(), volume, name, new TreeSet<>());
    try {
      return system.delta(now.uuid(), first.get().uuid()).isEmpty();
    } finally {
      run.apply(run.target(), new Change.Delete(now.uuid()));
    }
  }

  private Volume arrived(CopyTarget there) throws StorageFailure {
    return migration
        .arrivedIn(there)
        .orElseThrow(() ->
            new StorageFailure.Refused(
                "%s; the old volume may be out of date, so it is not carried again; cancel the migration, which keeps it"
                    .formatted(run.goneSince())));
  }

  /// Whether a policy selected the volume under its former name.
  private boolean wasFor(PolicySettings policy, Inventory here, Volume old) {
    var pools = VolumeSelection.poolNames(here, old);
    Predicate<Selector> matches =
        selector ->
            selector.matches(
                run.context().name(), pools, migration.source().name().text(), old.tags());
    return policy.volumes().stream().anyMatch(matches)
        && policy.except().stream().noneMatch(matches);
  }
}
