package io.lumeo.agent.migration;

import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.backup.VerifiedTransfer;
import io.lumeo.agent.runs.ReplicationBacklog;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.RetentionRun;
import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.agent.runs.SnapshotCopyTarget;
import io.lumeo.agent.runs.VolumeSelection;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.changes.AuditIntent;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.changes.ChangeRequest;
import io.lumeo.changes.ChangeService;
import io.lumeo.changes.JobActionResult;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.SnapshotCopyResult;
import io.lumeo.policies.PolicyRunKey;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.Timeline;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// The manual operations on a [VolumeMigration]: validation, snapshot transfer and cancellation.
/// [MigrationCutover] finishes it. [VolumeMigrator] holds the locks meanwhile.
///
/// @param context the context of the source host
/// @param changes the change service, with the configured admission checks
public record MigrationRun(
    VolumeMigration migration,
    JobRunContext context,
    ManagedHost target,
    ChangeService changes,
    ChangeAuthor author) {

  /// Checks that the migration can finish, without changing anything.
  public void check() throws IOException {
    check(readSource(), readTarget());
  }

  void check(Inventory here, SnapshotCopyTarget there) throws IOException {
    SnapshotCopyRun.checkReadable(context.host());
    SnapshotCopyRun.checkReadable(target);
    var volume = volume(here);
    if (volume.kind() != Volume.Kind.THIN) {
      throw new StorageException.Unsupported(
          "volume %s is not thin, so its changed blocks cannot be tracked; copy its files instead"
              .formatted(here.nameOf(volume)));
    }
    var first = migration.source().name().text();
    if (!volume.name().equals(first) && !migration.isFenced(here, volume)) {
      throw new StorageException.Refused(
          "%s was renamed during its migration; rename it back to %s"
              .formatted(here.nameOf(volume), first));
    }
    checkElsewhere(here, volume, there);
    // Two pools of one group share their names, and the old volume gives up its own in time.
    // Any free name then serves to check the rest.
    var name = migration.settings().name();
    var isOwnName =
        context.name().equals(target.name()) && here.nameOf(volume).equals(there.nameOf(name));
    var likeIt =
        new Change.CreateVolume(
            there.pool().uuid(),
            isOwnName ? migration.draftName(there) + "2" : name,
            volume.sizeBytes(),
            userTags(volume));
    var _ = changes.dryRun(true).change(new ChangeRequest(target.system(), author, likeIt));
  }

  static void checkElsewhere(Inventory here, Volume volume, SnapshotCopyTarget there)
      throws StorageException.Refused {
    if (volume.pool().equals(there.pool().uuid())) {
      throw new StorageException.Refused(
          "%s is already in that pool; choose another pool".formatted(here.nameOf(volume)));
    }
  }

  /// Takes a snapshot, as a run of the policy does.
  public Volume snapshot() throws StorageException {
    return snapshot(readSource());
  }

  Volume snapshot(Inventory here) throws StorageException {
    var volume = volume(here);
    var run = new PolicyRunKey(migration.id(), context.now().truncatedTo(ChronoUnit.SECONDS));
    var tags = SnapshotTags.of(run, volume.uuid(), new TreeSet<>());
    tags.remove(VolumeTags.MANAGED); // the system adds it
    return snapshot(context.host(), here, volume, here.snapshotName(volume, context.now()), tags);
  }

  /// Resumes any interrupted copy, then takes a snapshot and transfers it.
  ///
  /// @return the last copy, with the total bytes transferred
  /// @throws StorageException if a snapshot or transfer fails
  public SnapshotCopyResult catchUp(ProgressMonitor progress) throws IOException {
    long resumed = 0;
    var here = readSource();
    var there = readTarget();
    var begun = ReplicationBacklog.partiallyCopied(there);
    for (var snapshot : snapshots(here)) {
      if (begun.contains(snapshot.uuid())) {
        resumed += transfer(snapshot, here, there, progress).transferredBytes();
        here = readSource();
        there = readTarget();
      }
    }
    var last = transfer(snapshot(here), here, there, progress);
    return new SnapshotCopyResult(
        last.volume(),
        last.name(),
        resumed + last.transferredBytes(),
        last.base(),
        last.unchanged(),
        last.warnings());
  }

  /// The inventories only supply names; the copier reads its own.
  private SnapshotCopyResult transfer(
      Volume snapshot, Inventory here, SnapshotCopyTarget there, ProgressMonitor progress)
      throws IOException {
    there.claim(context.catalog());
    var id = migration.copies().id();
    var run = Objects.requireNonNull(SnapshotTags.run(snapshot.tags()));
    var job =
        SnapshotCopyRun.Job.of(
            context.host(),
            here,
            snapshot,
            there,
            there.freeName(context.name(), snapshot.name()),
            SnapshotTags.ofCopy(VolumeSelection.facts(snapshot), run, id),
            id);
    return copyRun().copy(job.readingBack(), VerifiedTransfer.of(context), progress);
  }

  /// Gives the volume back to its writer if a finish had fenced it, and deletes the snapshots and
  /// copies. A new volume that may be in use stays, and so does the fence then.
  ///
  /// @return what stays behind, in sentences
  /// @throws StorageException if a step fails, or the volume is fenced and the target is
  ///   unreachable
  public List<String> cancel() throws IOException, InterruptedException {
    return recorded(
        "migration.cancel",
        () -> {
          var here = recover(context.host());
          var fenced = migration.volumeIn(here).filter(one -> migration.isFenced(here, one));
          SnapshotCopyTarget there;
          try {
            there = recoverTarget();
          } catch (StorageException failure) {
            return cancelWithoutTarget(fenced, failure);
          }
          var left = new ArrayList<String>();
          if (migration.isCommitted(here, there)) {
            var arrived = migration.arrivedIn(there);
            if (arrived.isPresent()) {
              activate(arrived.get());
            }
            left.add(
                arrived
                    .map(one ->
                        "it has moved to %s on %s"
                            .formatted(there.nameOf(one.name()), target.name()))
                    .orElseGet(this::goneSince));
            fenced.ifPresent(
                old -> left.add("%s stays on %s".formatted(here.nameOf(old), context.name())));
          } else {
            unfence();
            left.addAll(deleteDrafts());
          }
          left.addAll(deleteSnapshotsAndCopies(readTarget()));
          return left;
        });
  }

  private List<String> cancelWithoutTarget(Optional<Volume> fenced, StorageException failure)
      throws StorageException {
    if (fenced.isPresent()) {
      throw new StorageException.Unavailable(
          ("%s; the new volume may be in use on the target. If it is not, rename %s and"
                  + " cancel again")
              .formatted(failure.getMessage(), fenced.get().name()),
          failure);
    }
    var left = new ArrayList<>(delete(context.host(), one -> isOf(migration.id(), one)));
    left.add(
        "%s; delete the copies later: %s"
            .formatted(
                failure.getMessage(),
                RemedyAction.PRUNE_SNAPSHOTS
                    .of("%s:%s".formatted(migration.targetSystem(), migration.copies().id()))
                    .command()));
    return left;
  }

  // --- steps that a cutover shares

  String goneSince() {
    return "%s has moved to %s, and that volume has since been moved or deleted"
        .formatted(migration.source().name(), migration.destination());
  }

  Inventory readSource() throws StorageException {
    return context.system().basicInventory();
  }

  SnapshotCopyTarget readTarget() throws StorageException {
    return SnapshotCopyTarget.on(target, migration.copies().pool());
  }

  Volume volume(Inventory here) throws NotFound {
    return migration
        .volumeIn(here)
        .orElseThrow(() ->
            new NotFound(
                "volume %s was deleted; cancel its migration"
                    .formatted(migration.source().name())));
  }

  /// The policy's, the oldest first.
  private List<Volume> snapshots(Inventory here) {
    return Timeline.ofSnapshots(
            ReplicationBacklog.policySnapshots(ResolvedPolicy.of(migration.policy()), here))
        .oldestFirst();
  }

  static SortedSet<String> userTags(Volume volume) {
    return volume.tags().stream()
        .filter(tag -> !VolumeTags.isInternal(tag))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /// Takes a read-only snapshot under the wanted name, or a similar one.
  Volume snapshot(
      ManagedHost host, Inventory seen, Volume volume, String wanted, SortedSet<String> tags)
      throws StorageException {
    var name =
        new SnapshotCopyTarget(host, seen, seen.pool(volume.pool()).orElseThrow()).freeName(wanted);
    var change =
        new Change.CreateSnapshot(
            volume.uuid(),
            name,
            null,
            false,
            true,
            SnapshotTags.withCreationTags(tags, name, true));
    return create(host, change, volume.uuid());
  }

  /// Applies a change and returns the volume that it created from the one with UUID `from`.
  Volume create(ManagedHost host, Change change, String from) throws StorageException {
    var touched = copyRun().applier().applyOrThrow(host.system(), change).volumes();
    return host.system().basicInventory().volumes().stream()
        .filter(made -> touched.contains(made.uuid()) && !made.uuid().equals(from))
        .findFirst()
        .orElseThrow(() ->
            new NotFound(
                "the new volume on %s no longer exists; try again".formatted(host.name())));
  }

  void apply(ManagedHost host, Change change) throws StorageException {
    copyRun().applier().applyOrThrow(host.system(), change);
  }

  /// Applies a change, unless the system does not support it.
  void applyIfSupported(ManagedHost host, Change change) throws StorageException {
    try {
      apply(host, change);
    } catch (StorageException.Unsupported _) {
      // Its volumes have no such state.
    }
  }

  /// Makes the new volume usable, also after a boot.
  void activate(Volume arrived) throws StorageException {
    applyIfSupported(target, new Change.Activate(arrived.uuid(), true));
    applyIfSupported(
        target, new Change.Maintain(arrived.uuid(), Change.MaintenanceTask.AUTOACTIVATE));
  }

  /// Ends the plans of a killed finish. An agent would do so later, and fence a volume that is in
  /// use again, or give a stale draft its name.
  ///
  /// @return the host afterwards
  Inventory recover(ManagedHost host) throws StorageException {
    var seen = host.system().basicInventory();
    for (var unfinished : host.system().recovery().unfinishedPlans(seen)) {
      var inventory = seen;
      Predicate<String> isOwn =
          uuid ->
              uuid.equals(migration.settings().volume())
                  || inventory
                      .volume(uuid)
                      .filter(one -> one.tags().contains(migration.tag()))
                      .isPresent();
      var isOfFinish =
          switch (unfinished.plan().change()) {
            case Change.Rename rename -> isOwn.test(rename.volume());
            case Change.Activate activate -> isOwn.test(activate.volume());
            case Change.CreateSnapshot snapshot -> isOwn.test(snapshot.volume());
            case Change.CreateClone clone -> clone.tags().contains(migration.tag());
            case Change.SetTags tags ->
                tags.add().contains(migration.departureTag())
                    || tags.remove().contains(migration.departureTag());
            default -> false;
          };
      if (isOfFinish) {
        changes.finish(host.system(), author, unfinished, ProgressMonitor.none());
        seen = host.system().basicInventory();
      }
    }
    return seen;
  }

  SnapshotCopyTarget recoverTarget() throws StorageException {
    return SnapshotCopyTarget.in(target, recover(target), migration.copies().pool());
  }

  /// Gives the old volume the [tag][VolumeMigration#departureTag] that precedes the commit.
  void markDeparture() throws StorageException {
    var tag = new TreeSet<>(List.of(migration.departureTag()));
    apply(context.host(), new Change.SetTags(migration.settings().volume(), tag, new TreeSet<>()));
  }

  private void unmarkDeparture(Inventory here) throws StorageException {
    if (migration.isDeparting(here)) {
      var tag = new TreeSet<>(List.of(migration.departureTag()));
      apply(
          context.host(), new Change.SetTags(migration.settings().volume(), new TreeSet<>(), tag));
    }
  }

  /// The name comes last, so that an interruption leaves it fenced.
  void unfence() throws StorageException {
    var here = readSource();
    unmarkDeparture(here);
    var fenced = migration.volumeIn(here).filter(one -> migration.isFenced(here, one));
    if (fenced.isPresent()) {
      var uuid = fenced.get().uuid();
      applyIfSupported(context.host(), new Change.Activate(uuid, true));
      apply(context.host(), new Change.Rename(uuid, migration.source().name().text()));
    }
  }

  /// Deletes the objects left by a cutover that ended before the new volume got its final name.
  ///
  /// @return messages describing the objects that remain
  List<String> deleteDrafts() throws StorageException {
    var here = readSource();
    unmarkDeparture(here);
    var there = readTarget();
    var draft = migration.draftName(there);
    Predicate<Volume> isOwn = one -> one.tags().contains(migration.tag());
    var left = new ArrayList<>(delete(target, there.inventory(), isOwn.and(Volume::isSnapshot)));
    left.addAll(delete(target, there.inventory(), isOwn.and(one -> one.name().equals(draft))));
    left.addAll(delete(context.host(), here, isOwn.and(Volume::isSnapshot)));
    return left;
  }

  /// Deletes the policy's snapshots on the source and the target.
  ///
  /// @return messages describing the objects that remain
  List<String> deleteSnapshotsAndCopies(SnapshotCopyTarget there) throws StorageException {
    var left =
        new ArrayList<>(
            delete(target, there.inventory(), one -> isOf(migration.copies().id(), one)));
    left.addAll(delete(context.host(), one -> isOf(migration.id(), one)));
    return left;
  }

  private static boolean isOf(String policy, Volume volume) {
    var run = SnapshotTags.run(volume.tags());
    return run != null
        && run.policy().equals(policy)
        && (volume.isSnapshot() || VolumeTags.isIncompleteCopy(volume.tags()));
  }

  private List<String> delete(ManagedHost host, Predicate<Volume> unwanted)
      throws StorageException {
    return delete(host, host.system().basicInventory(), unwanted);
  }

  /// Deletes newest first, since each may depend on the previous one. Volumes that are in use or
  /// have other holds are kept.
  private List<String> delete(ManagedHost host, Inventory seen, Predicate<Volume> unwanted)
      throws StorageException {
    var hold = new TreeSet<>(List.of(VolumeTags.hold(migration.copies().id())));
    var left = new ArrayList<String>();
    var volumes =
        seen.volumes().stream()
            .filter(unwanted)
            .sorted(Comparator.comparing(SnapshotCopier::takenAt))
            .toList();
    for (var volume : volumes.reversed()) {
      try {
        if (volume.tags().containsAll(hold)) {
          apply(host, new Change.SetTags(volume.uuid(), new TreeSet<>(), hold));
        }
        if (SnapshotTags.isModified(volume)) {
          apply(host, RetentionRun.release(volume));
          throw new StorageException.Refused("it was renamed or made writable");
        }
        apply(host, new Change.Delete(volume.uuid()));
      } catch (StorageException.Refused | StorageException.Busy kept) {
        left.add("%s stays on %s: %s".formatted(volume.name(), host.name(), kept.getMessage()));
      } catch (NotFound _) {
        // The agent has emptied the trash meanwhile.
      }
    }
    return left;
  }

  private SnapshotCopyRun copyRun() {
    return new SnapshotCopyRun(changes, context.state().recorder(), author);
  }

  /// Work on a migration.
  @FunctionalInterface
  interface Work<T> {
    T run() throws IOException, InterruptedException;
  }

  /// Runs it between an intent and an outcome in the audit record.
  <T> T recorded(String verb, Work<T> work) throws IOException, InterruptedException {
    var recorder = context.state().recorder();
    var targets = List.of(migration.settings().volume());
    var intent =
        new AuditIntent(author.actor(), author.source(), verb, context.name(), targets)
            .withName(migration.source().name().text());
    var reason = "%s: %s".formatted(author.reason(), migration.policy().title());
    var pending = recorder.recordIntent(intent, reason);
    T done;
    try {
      done = work.run();
    } catch (IOException | InterruptedException | RuntimeException e) {
      var result =
          e instanceof StorageException failure
              ? JobActionResult.notStarted(failure).auditResult()
              : AuditResult.FAILED;
      pending.end(List.of(recorder.line(intent, result, reason + "; " + e.getMessage())));
      throw e;
    }
    pending.end(List.of(recorder.line(intent, AuditResult.DONE, reason)));
    return done;
  }
}
