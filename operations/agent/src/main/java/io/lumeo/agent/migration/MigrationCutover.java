package io.lumeo.agent.migration;

import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.SnapshotCopyTarget;
import io.lumeo.agent.runs.SnapshotHookRunner;
import io.lumeo.agent.runs.VolumeSelection;
import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Busy;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.settings.CommandHook;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.VolumeSelector;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.storage.property.VolumeSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Finishes a [VolumeMigration], whose locks the caller holds. For one use.
///
/// ```text
/// writer gone -> fence -> transfer last snapshot -> unchanged? -> clone -> tag -> name -> unchanged? -> tidy
///                  ^-------- a failure takes the fence away --------^
/// ```
///
/// The new volume's name is the commit. Before it nothing counts, and another attempt starts over
/// with what has arrived; after it another attempt only does the rest, and never transfers again.
/// The old volume's [tag][VolumeMigration#departureTag] tells that even when the new one is gone.
public final class MigrationCutover {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  private final MigrationRun run;
  private final VolumeMigration migration;
  private final ProgressMonitor progress;
  private final Consumer<Stage> stages;
  private long transferredBytes;

  /// The stages of a cutover, in order. Unneeded stages are skipped.
  public enum Stage {
    CHECKING,
    CATCHING_UP,
    STOPPING_WRITER,
    AWAITING_WRITER,
    FENCING,
    TRANSFERRING,
    COMPARING,
    CREATING,
    CONFIRMING,
    CLEANING_UP
  }

  /// The result of a cutover.
  ///
  /// @param volume the new volume
  /// @param old the old volume, unless it was deleted meanwhile
  /// @param lastSnapshot the old volume's last snapshot, the base for migrating back incrementally
  /// @param transferredBytes the bytes transferred while the old volume was fenced
  /// @param unselecting the ids of the policies that selected the old volume but not the new one
  /// @param left messages about objects that could not be deleted
  /// @param sourceState the last inventory of the source
  /// @param targetState the last inventory of the target
  public record Result(
      Volume volume,
      Optional<Volume> old,
      Optional<Volume> lastSnapshot,
      long transferredBytes,
      List<String> unselecting,
      List<String> left,
      Inventory sourceState,
      Inventory targetState) {}

  /// @param stages receives each stage as it starts
  public MigrationCutover(MigrationRun run, ProgressMonitor progress, Consumer<Stage> stages) {
    this.run = run;
    this.migration = run.migration();
    this.progress = progress;
    this.stages = stages;
  }

  /// Checks the preconditions of [#finish] without changing anything.
  ///
  /// @param mayBeInUse whether the writer will be stopped or waited for
  public void validate(boolean mayBeInUse) throws IOException {
    var sourceState = run.readSource();
    var targetState = run.readTarget();
    if (migration.isCommitted(sourceState, targetState)) {
      var _ = arrived(targetState);
    } else {
      check(sourceState, targetState, mayBeInUse);
    }
  }

  private void check(Inventory sourceState, SnapshotCopyTarget targetState, boolean mayBeInUse)
      throws IOException {
    run.check(sourceState, targetState);
    if (!mayBeInUse) {
      checkUnused();
    }
  }

  /// Moves the volume permanently. The caller then removes the policy.
  ///
  /// @param stop stops the writer on the source host
  /// @param timeout how long to wait for the writer
  /// @throws Busy if the volume is in use, or was written to before the commit
  /// @throws StorageException.Refused if it was written to afterwards, or the new volume is gone
  /// @throws StorageException.Cancelled if cancelled before the volume is fenced
  public Result finish(Optional<CommandHook> stop, Duration timeout)
      throws IOException, InterruptedException {
    return run.recorded(
        "migration.finish",
        () -> {
          stages.accept(Stage.CHECKING);
          var sourceState = run.recover(run.context().host());
          var targetState = run.recoverTarget();
          if (!migration.isCommitted(sourceState, targetState)) {
            check(sourceState, targetState, stop.isPresent() || timeout.isPositive());
            stopWriter(sourceState, stop, timeout);
            commit(draftBehindFence(hasDrafts(sourceState) || hasDrafts(targetState.inventory())));
          }
          return conclude();
        });
  }

  /// Only a cutover creates them, so the result stays valid while the locks are held.
  private boolean hasDrafts(Inventory side) {
    return side.volumes().stream().anyMatch(one -> one.tags().contains(migration.tag()));
  }

  /// Transfers as much as possible while the writer still runs.
  private void stopWriter(Inventory sourceState, Optional<CommandHook> stop, Duration timeout)
      throws IOException, InterruptedException {
    if (isInUse()) {
      stages.accept(Stage.CATCHING_UP);
      var _ = run.catchUp(progress);
    } else if (migration.isFenced(sourceState)) {
      return; // an interrupted cutover has already stopped it
    }
    var context = run.context();
    checkCancelled();
    if (stop.isPresent()) {
      stages.accept(Stage.STOPPING_WRITER);
      var hooks =
          new SnapshotHookRunner(context, ResolvedPolicy.of(migration.policy()), context.now());
      var result = hooks.stop(stop.get());
      if (!result.isSuccess()) {
        throw new StorageException.CommandFailed(result.message());
      }
    }
    var time = context.state().time();
    long began = time.nanos();
    var isInUse = isInUse();
    if (isInUse && timeout.isPositive()) {
      stages.accept(Stage.AWAITING_WRITER);
    }
    while (isInUse && Duration.ofNanos(time.nanos() - began).compareTo(timeout) < 0) {
      if (progress.isCancelled()) {
        throw new StorageException.Cancelled("cancelled while waiting; the volume has not moved");
      }
      checkCancelled();
      time.newWakeup().await(POLL_INTERVAL);
      isInUse = isInUse();
    }
    checkCancelled();
    if (isInUse) {
      checkUnused();
    }
  }

  private void checkCancelled() throws StorageException {
    if (MigrationLocks.isCancelWaiting(run.context(), migration)) {
      throw new StorageException.Cancelled(
          "the migration is being cancelled; the volume has not moved");
    }
  }

  private boolean isInUse() throws StorageException {
    return run.context().system().isInUse(migration.settings().volume());
  }

  private void checkUnused() throws StorageException {
    if (isInUse()) {
      var sourceState = run.context().system().inventory();
      var volume = run.volume(sourceState);
      var name = sourceState.nameOf(volume);
      var use =
          Optional.ofNullable(volume.fileSystem())
              .map(FileSystemInfo::mountPoint)
              .map(place -> "%s is mounted at %s".formatted(name, place))
              .orElse("%s is in use".formatted(name));
      throw new Busy("%s; stop using it, then retry".formatted(use));
    }
  }

  /// Creates the new volume under a temporary name.
  private Volume draftBehindFence(boolean hasDrafts) throws IOException {
    try {
      stages.accept(Stage.FENCING);
      var left = hasDrafts ? run.deleteDrafts() : List.<String>of();
      if (!left.isEmpty()) {
        throw new Busy(left.getFirst());
      }
      var old = fence();
      stages.accept(Stage.TRANSFERRING);
      var copied = run.catchUp(progress);
      transferredBytes = copied.transferredBytes();
      stages.accept(Stage.COMPARING);
      var targetState = run.readTarget();
      var last = lastSnapshot(targetState, copied.volume());
      stages.accept(Stage.CREATING);
      var draft = draft(targetState, copied.volume(), old, last);
      run.markDeparture();
      return draft;
    } catch (IOException | RuntimeException failure) {
      unfenceAfter(failure, false);
      throw failure;
    }
  }

  private void commit(Volume draft) throws StorageException {
    try {
      run.apply(run.target(), new Change.Rename(draft.uuid(), migration.settings().name()));
    } catch (StorageException failure) {
      if (unfenceAfter(failure, true)) {
        throw failure;
      }
    }
  }

  /// Takes the fence away, unless the new volume has its name in spite of the failure.
  ///
  /// @return whether it did
  private boolean unfenceAfter(Exception failure, boolean mayHaveArrived) throws StorageException {
    try {
      if (mayHaveArrived && migration.isCommitted(run.readSource(), run.recoverTarget())) {
        return false;
      }
      run.unfence();
      return true;
    } catch (StorageException stillFenced) {
      failure.addSuppressed(stillFenced);
      throw new StorageException.PartiallyApplied(
          ("%s; the volume stays fenced (renamed to prevent writes) until the migration is"
                  + " finished or cancelled")
              .formatted(failure.getMessage()),
          failure);
    }
  }

  /// Renames the volume, then checks for clients that opened it before.
  ///
  /// @return the volume as it was before
  private Volume fence() throws StorageException {
    var sourceState = run.readSource();
    var volume = run.volume(sourceState);
    var host = run.context().host();
    if (!migration.isFenced(sourceState, volume)) {
      run.apply(host, new Change.Rename(volume.uuid(), migration.fencedName(sourceState, volume)));
    }
    run.applyIfSupported(host, new Change.Activate(volume.uuid(), false));
    checkUnused();
    return volume;
  }

  /// Takes the final snapshot, and verifies that the copy with this UUID matches it.
  private Volume lastSnapshot(SnapshotCopyTarget targetState, String copy) throws StorageException {
    var copied =
        targetState
            .inventory()
            .volume(copy)
            .flatMap(whole -> VolumeTags.copySourceIn(whole.tags()));
    checkUnused();
    var sourceState = run.readSource();
    var volume = run.volume(sourceState);
    var name = migration.marked(sourceState, volume.pool(), migration.source().name() + "-last-");
    var last =
        run.snapshot(
            run.context().host(),
            sourceState,
            volume,
            name,
            new TreeSet<>(List.of(migration.tag())));
    var before = copied.flatMap(sourceState::volume);
    if (before.isEmpty() || differ(last, before.get())) {
      throw new Busy(
          ("%s was written to during the final transfer, so it has not moved; stop using"
                  + " it, then retry")
              .formatted(migration.source().name()));
    }
    return last;
  }

  private boolean differ(Volume snapshot, Volume older) throws StorageException {
    return snapshot.sizeBytes() != older.sizeBytes()
        || !run.context().system().data().delta(snapshot.uuid(), older.uuid()).isEmpty();
  }

  /// Its first snapshot is the base for moving back. The copy is not: few systems can compare a
  /// clone with its origin.
  private Volume draft(SnapshotCopyTarget targetState, String copy, Volume old, Volume last)
      throws StorageException {
    var tags = MigrationRun.userTags(old);
    tags.add(migration.tag());
    var clone =
        new Change.CreateClone(
            copy, migration.draftName(targetState), false, tags, VolumeSettings.NONE, null);
    var wanted =
        old.properties()
            .keptBy(Property.Operation.MIGRATION)
            .withoutDefaults()
            .filter(targetState.pool().traits()::supports);
    var draft = run.create(run.target(), withAccepted(clone, wanted), copy);
    run.snapshot(
        run.target(),
        targetState.inventory(),
        draft,
        migration.marked(
            targetState.inventory(), draft.pool(), migration.settings().name() + "-first-"),
        new TreeSet<>(List.of(migration.tag(), VolumeTags.sameAs(last.uuid()))));
    return draft;
  }

  /// Adds the properties that the target accepts. [MigrationResult] names the others.
  private Change.CreateClone withAccepted(Change.CreateClone clone, PropertyValues wanted)
      throws StorageException {
    var accepted = clone;
    for (var property : PropertyTable.all().stream().filter(wanted::has).toList()) {
      var values = accepted.properties().with(wanted.filter(property::equals));
      var extended = accepted.withSettings(VolumeSettings.of(values));
      try {
        var _ = run.target().system().plan(extended);
        accepted = extended;
      } catch (StorageException.Refused | StorageException.Unsupported refusal) {
        System.getLogger(MigrationCutover.class.getName())
            .log(System.Logger.Level.INFO, refusal.getMessage());
      }
    }
    return accepted;
  }

  /// Runs the idempotent steps after the commit.
  private Result conclude() throws StorageException {
    stages.accept(Stage.CONFIRMING);
    run.activate(arrived(run.readTarget()));
    var sourceState = run.readSource();
    var old = migration.volumeIn(sourceState);
    var last =
        sourceState.snapshotsOf(migration.settings().volume()).stream()
            .filter(one -> one.tags().contains(migration.tag()))
            .findFirst();
    if (old.isPresent()) {
      checkUnused();
      if (last.isEmpty() || differ(run.snapshot(sourceState), last.get())) {
        throw writtenAfterCommit(sourceState.nameOf(old.get()));
      }
      // After a boot, a mount by UUID or label could otherwise find the old file system.
      run.applyIfSupported(
          run.context().host(), new Change.Maintain(old.get().uuid(), Change.MaintenanceTask.SKIP));
    }
    stages.accept(Stage.CLEANING_UP);
    var targetState = run.readTarget();
    var volume = arrived(targetState);
    var left = run.deleteSnapshotsAndCopies(targetState);
    var unselecting =
        run.context().configuration().policies().stream()
            .filter(policy ->
                !policy.id().equals(migration.id())
                    && old.filter(was -> wasFor(policy, sourceState, was)).isPresent()
                    && !ResolvedPolicy.of(policy)
                        .volumes(run.target().name(), targetState.inventory())
                        .contains(volume))
            .map(PolicySettings::id)
            .toList();
    return new Result(
        volume,
        old,
        last,
        transferredBytes,
        unselecting,
        left,
        sourceState,
        targetState.inventory());
  }

  /// If a cutover was killed, the new volume may have been in use for days.
  private StorageException writtenAfterCommit(String old) throws StorageException {
    return new StorageException.Refused(
        ("volume %s has moved, but the old volume %s may have been written to since; %s; to"
                + " ignore those writes, cancel the migration, which keeps both volumes")
            .formatted(
                migration.source().name(),
                old,
                isNewUntouched()
                    ? "to transfer those writes, cancel the migration, delete the new"
                        + " volume and migrate the old one again"
                    : "the new volume may also have changed, so compare them before"
                        + " deleting either"));
  }

  private boolean isNewUntouched() throws StorageException {
    var targetState = run.readTarget();
    var volume = arrived(targetState);
    var system = run.target().system();
    var first =
        targetState.inventory().snapshotsOf(volume.uuid()).stream()
            .filter(one -> VolumeTags.sameAsIn(one.tags()).isPresent())
            .findFirst();
    if (first.isEmpty() || system.isInUse(volume.uuid())) {
      return false;
    }
    var name = migration.marked(targetState.inventory(), volume.pool(), "lumeo-check-");
    var now = run.snapshot(run.target(), targetState.inventory(), volume, name, new TreeSet<>());
    try {
      return system.data().delta(now.uuid(), first.get().uuid()).isEmpty();
    } finally {
      run.apply(run.target(), new Change.Delete(now.uuid()));
    }
  }

  private Volume arrived(SnapshotCopyTarget targetState) throws StorageException {
    return migration
        .arrivedIn(targetState)
        .orElseThrow(() ->
            new StorageException.Refused(
                ("%s; the old volume may be out of date, so it is not transferred again;"
                        + " cancel the migration, which keeps the old volume")
                    .formatted(run.goneSince())));
  }

  /// Whether a policy selected the volume under its former name.
  private boolean wasFor(PolicySettings policy, Inventory sourceState, Volume old) {
    var pools = VolumeSelection.poolNames(sourceState, old);
    Predicate<VolumeSelector> matches =
        selector ->
            selector.matches(
                run.context().name(), pools, migration.source().name().text(), old.tags());
    return policy.volumes().stream().anyMatch(matches)
        && policy.except().stream().noneMatch(matches);
  }
}
