package io.lumeo.copies;

import static io.lumeo.copies.VerificationDepth.WRITES;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Message;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.naming.ReplicaTags;
import io.lumeo.storage.naming.Timeline;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.IncompleteCopyValidator;
import io.lumeo.storage.plan.PlanOutcome;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Copies snapshots incrementally from one storage system to another, which may be of another kind.
///
/// A copy starts as a clone of an earlier copy and receives the delta. It is then made read-only
/// and compared with its source, and only then marked as complete. The earlier copy and its source
/// are checked for modifications first; see [SnapshotCopyVerifier]. An interrupted copy is resumed.
/// A tag on the copy names its source, so neither side keeps state.
///
/// The last copied snapshot is held on the source until the next copy is complete; without it the
/// whole volume would be sent again.
///
/// Thread-safe for different volumes.
public final class SnapshotCopier {
  private final StorageSystem source;
  private final StorageSystem target;
  private final ChangeApplier applier;

  /// Plans and applies a change on either system.
  @FunctionalInterface
  public interface ChangeApplier {
    /// Plans and applies the change.
    PlanOutcome apply(StorageSystem system, Change change) throws StorageException;

    /// Like [#apply], but treats a rollback as a failure.
    ///
    /// @throws StorageException if the change is rejected, fails or is rolled back
    default PlanOutcome applyOrThrow(StorageSystem system, Change change) throws StorageException {
      var outcome = apply(system, change);
      if (outcome.result() == PlanOutcome.Result.UNDONE) {
        throw new CommandFailed(
            "%s could not %s and rolled the change back; retry the copy"
                .formatted(system.name(), change.kind().replace('-', ' ')));
      }
      return outcome;
    }
  }

  /// @param source the system that has the snapshots
  /// @param target the system that receives the copies
  public SnapshotCopier(StorageSystem source, StorageSystem target, ChangeApplier applier) {
    this.applier = applier;
    this.source = source;
    this.target = target;
  }

  /// Previews a copy without changing anything.
  ///
  /// @param snapshot the snapshot's UUID
  /// @param pool the UUID of the target pool
  /// @throws NotFound if the snapshot does not exist
  /// @throws Refused if it is not a complete, read-only snapshot
  public SnapshotCopyPreview preview(String snapshot, String pool) throws StorageException {
    return preview(snapshot, pool, source.basicInventory(), target.basicInventory());
  }

  /// Like [#preview], with all the checks of [#copy].
  ///
  /// @throws StorageException if the copy would be rejected or would not fit
  public SnapshotCopyPreview dryRun(SnapshotCopyRequest request) throws StorageException {
    var targetInventory = target.basicInventory();
    var proposal =
        preview(request.snapshot(), request.pool(), source.basicInventory(), targetInventory);
    if (proposal.existing().isEmpty() && proposal.resumable().isEmpty()) {
      targetSpace(targetInventory, request.pool()).check(proposal.delta().written());
      var _ = target.plan(beginCopyChange(request, proposal, request.tags()));
    }
    return proposal;
  }

  private SnapshotCopyPreview preview(
      String uuid, String pool, Inventory sourceInventory, Inventory targetInventory)
      throws StorageException {
    var snapshot = sourceInventory.volume(uuid).orElseThrow(() -> notFound(source, uuid));
    checkImmutable(sourceInventory, snapshot);
    VolumeDamage.checkIntact(Message.of("copy"), sourceInventory.displayNameOf(snapshot), snapshot);
    var pairs =
        pairs(snapshot, pool, sourceInventory, targetInventory)
            .filter(SnapshotCopyPair::isReadOnly)
            .filter(pair -> VolumeDamage.rangesOf(pair.copy()).isEmpty())
            .toList();
    var existing =
        pairs.stream()
            .filter(pair -> isCopyOf(pair.copy(), uuid))
            .map(SnapshotCopyPair::copy)
            .findFirst()
            .or(() -> original(snapshot, pool, targetInventory));
    if (existing.isPresent()) {
      return new SnapshotCopyPreview(
          snapshot,
          existing,
          Optional.empty(),
          Optional.empty(),
          new SnapshotDelta(List.of(), List.of()));
    }
    ReplicaTags.checkNotPromoted(originOf(snapshot), targetInventory);
    for (var incomplete : incompleteCopies(snapshot, pool, targetInventory)) {
      var baseUuid = VolumeTags.copyBaseIn(incomplete.tags());
      var older =
          baseUuid.flatMap(id -> withContentOf(id, sourceInventory)).filter(Volume::readOnly);
      if (isCopyOf(incomplete, uuid) && (baseUuid.isEmpty() || older.isPresent())) {
        var base =
            pairs.stream().filter(pair -> older.equals(Optional.of(pair.snapshot()))).findFirst();
        return new SnapshotCopyPreview(
            snapshot,
            Optional.empty(),
            Optional.of(incomplete),
            base,
            delta(snapshot, older, pool));
      }
    }
    var base = closest(snapshot, pairs.stream());
    return new SnapshotCopyPreview(
        snapshot,
        Optional.empty(),
        Optional.empty(),
        base,
        delta(snapshot, base.map(SnapshotCopyPair::snapshot), pool));
  }

  /// Checks that the source cannot change while it is copied.
  ///
  /// @throws Refused if it is not a complete, read-only snapshot
  public static void checkImmutable(Inventory sourceInventory, Volume snapshot) throws Refused {
    IncompleteCopyValidator.check(snapshot);
    if (!snapshot.isSnapshot()) {
      throw new Refused(
          "%s is not a snapshot and could change during the copy; take a snapshot first"
              .formatted(sourceInventory.nameOf(snapshot)));
    }
    if (!snapshot.readOnly()) {
      throw new Refused(
          ("%s is writable, so it could later differ from its copy; make it read-only"
                  + " first, or take a read-only snapshot")
              .formatted(sourceInventory.nameOf(snapshot)));
    }
  }

  /// The original snapshot, when a copy is sent back to its source.
  private static Optional<Volume> original(Volume copy, String pool, Inventory targetInventory) {
    return VolumeTags.copySourceIn(copy.tags())
        .filter(_ -> !copy.tags().contains(VolumeTags.DIVERGED))
        .flatMap(targetInventory::volume)
        .filter(snapshot -> VolumeDamage.rangesOf(snapshot).isEmpty())
        .filter(snapshot ->
            snapshot.isSnapshot() && snapshot.readOnly() && snapshot.pool().equals(pool));
  }

  private SnapshotDelta delta(Volume snapshot, Optional<Volume> older, String pool)
      throws StorageException {
    return source
        .data()
        .delta(snapshot.uuid(), older.map(Volume::uuid).orElse(null))
        .alignedTo(target.data().sectorBytes(pool), snapshot.sizeBytes());
  }

  /// The incomplete copies in a pool of any snapshot of the same volume.
  private static List<Volume> incompleteCopies(
      Volume snapshot, String pool, Inventory targetInventory) {
    return targetInventory.volumes().stream()
        .filter(copy -> copy.isIncompleteCopy() && !VolumeTags.isInTrash(copy.tags()))
        .filter(copy -> copy.pool().equals(pool) && originOf(snapshot).equals(copy.origin()))
        .toList();
  }

  private static boolean isCopyOf(Volume copy, String snapshot) {
    return VolumeTags.copySourceIn(copy.tags()).filter(snapshot::equals).isPresent();
  }

  /// The uuid of a snapshot's volume. One with an unknown origin is its own lineage.
  public static String originOf(Volume snapshot) {
    var origin = snapshot.origin();
    return origin == null ? snapshot.uuid() : origin;
  }

  /// `photos` in the name `photos@monday` of a snapshot's copies; the snapshot's own name if its
  /// volume is unknown.
  public static String volumeName(Inventory inventory, Volume snapshot) {
    return inventory
        .volume(originOf(snapshot))
        .map(volume -> VolumeTags.trashedNameIn(volume.tags()).orElse(volume.name()))
        .or(() -> VolumeTags.copiedVolumeIn(snapshot.tags()))
        .orElse(snapshot.name());
  }

  private static NotFound notFound(StorageSystem system, String uuid) {
    return new NotFound(
        "%s no longer exists on %s".formatted(HumanFormat.sanitize(uuid), system.name()));
  }

  /// The snapshot with this UUID, or one that is tagged as having the same content.
  private static Optional<Volume> withContentOf(String uuid, Inventory sourceInventory) {
    return sourceInventory
        .volume(uuid)
        .or(() ->
            sourceInventory.volumes().stream()
                .filter(one -> one.tags().contains(VolumeTags.sameAs(uuid)))
                .findFirst());
  }

  /// The snapshots of the same volume that both systems have, according to their tags.
  private static Stream<SnapshotCopyPair> pairs(
      Volume snapshot, String pool, Inventory sourceInventory, Inventory targetInventory) {
    return Stream.concat(
            SnapshotCopyPair.allOf(originOf(snapshot), pool, sourceInventory, targetInventory),
            migrationPairs(snapshot, pool, sourceInventory, targetInventory))
        .filter(pair -> !pair.isDiverged() && pair.canBeBaseOf(snapshot));
  }

  /// The snapshot pairs left by a migration of the volume out of that pool, or by a promotion.
  private static Stream<SnapshotCopyPair> migrationPairs(
      Volume snapshot, String pool, Inventory sourceInventory, Inventory targetInventory) {
    return sourceInventory.snapshotsOf(originOf(snapshot)).stream()
        .flatMap(first ->
            VolumeTags.sameAsIn(first.tags())
                .flatMap(targetInventory::volume)
                .filter(last -> last.isSnapshot() && last.readOnly() && last.pool().equals(pool))
                .filter(last -> !VolumeTags.isInTrash(last.tags()))
                .map(last -> new SnapshotCopyPair(first, last))
                .stream());
  }

  /// The common snapshot closest in time.
  private static Optional<SnapshotCopyPair> closest(
      Volume snapshot, Stream<SnapshotCopyPair> common) {
    var takenAt = takenAt(snapshot);
    return common.min(
        Comparator.comparing(base -> Duration.between(takenAt(base.snapshot()), takenAt).abs()));
  }

  /// The creation time of a snapshot; for a copy, that of its source.
  public static Instant takenAt(Volume snapshot) {
    var createdAt = snapshot.createdAt();
    return VolumeTags.createdIn(snapshot.tags())
        .orElse(createdAt == null ? Instant.EPOCH : createdAt);
  }

  /// Copies a snapshot, resuming an earlier attempt if possible. On return, the copy equals the
  /// snapshot.
  ///
  /// @throws StorageException.OutOfSpace if it would not fit; checked before starting and again
  ///   before each batch
  /// @throws StorageException.Cancelled if it is cancelled; the next attempt resumes it
  /// @throws StorageException.CommandFailed if the new copy differs from the snapshot; it is
  ///   deleted
  public SnapshotCopyResult copy(SnapshotCopyRequest request, ProgressMonitor progress)
      throws StorageException {
    var operation = new CopyOperation(request, progress);
    while (true) {
      var copied = operation.attempt();
      if (copied.isPresent()) {
        return copied.get();
      }
    }
  }

  /// One call of [#copy]. An attempt that finds a modified copy excludes it from the next attempt.
  private final class CopyOperation {
    private final ProgressMonitor progress;
    private final SnapshotCopyVerifier verifier;
    private final Set<String> warnings = new LinkedHashSet<>();
    private SnapshotCopyRequest request;
    private long transferredBytes;

    CopyOperation(SnapshotCopyRequest request, ProgressMonitor progress) {
      this.request = request;
      this.progress = progress;
      this.verifier = new SnapshotCopyVerifier(source, target, request.depth(), progress);
    }

    /// Returns empty if another attempt is needed.
    Optional<SnapshotCopyResult> attempt() throws StorageException {
      var sourceInventory = source.basicInventory();
      var targetInventory = target.basicInventory();
      var proposal = preview(request.snapshot(), request.pool(), sourceInventory, targetInventory);

      var copied =
          proposal.existing().isPresent()
              ? verifyExisting(new SnapshotCopyPair(proposal.snapshot(), proposal.existing().get()))
              : create(proposal, sourceInventory, targetInventory);
      if (copied.isPresent() && !SalvagedSnapshotView.isAdded(proposal.snapshot())) {
        releaseOlderHolds(request, sourceInventory);
      }
      return copied;
    }

    private Optional<SnapshotCopyResult> verifyExisting(SnapshotCopyPair pair)
        throws StorageException {
      if (!stillMatches(pair)) {
        if (isCopyOf(pair.copy(), request.snapshot())) {
          reject(target, pair);
        } else {
          reject(
              source,
              new SnapshotCopyPair(
                  /* snapshot= */ pair.copy(), /* copy= */ pair.snapshot())); // a reverse copy
        }
        return Optional.empty();
      }
      hold(pair.snapshot(), request.holder());
      return Optional.of(result(pair.copy(), Optional.empty(), true));
    }

    private Optional<SnapshotCopyResult> create(
        SnapshotCopyPreview proposal, Inventory sourceInventory, Inventory targetInventory)
        throws StorageException {
      var snapshot = proposal.snapshot();
      closest(snapshot, pairs(snapshot, request.pool(), sourceInventory, targetInventory))
          .filter(pair -> !pair.isReadOnly())
          .ifPresent(pair ->
              warnings.add(
                  ("%s or its copy %s was made writable and is not used as the base for an"
                          + " incremental copy")
                      .formatted(pair.snapshot().name(), pair.copy().name())));
      removeUnresumable(request, proposal, sourceInventory, targetInventory);
      var targetSpace = targetSpace(targetInventory, request.pool());
      var copy = beginOrResume(proposal, targetSpace);
      // Not earlier: a refused copy would leave the hold.
      hold(snapshot, request.holder());
      // After cloning, or a write to the base between the check and the clone would go unnoticed.
      if (proposal.base().isPresent() && !stillMatches(proposal.base().get())) {
        applier.applyOrThrow(target, new Change.Purge(copy));
        reject(target, proposal.base().get());
        return Optional.empty();
      }

      if (proposal.resumable().filter(Volume::readOnly).isEmpty()) {
        extendIfNeeded(copy, proposal);
        try {
          transferredBytes +=
              new DeltaTransfer(source, snapshot.uuid(), target, copy, targetSpace, progress)
                  .transfer(proposal.delta(), proposal.resumable().isPresent());
        } catch (StorageException failure) {
          if (targetSpace.cleanUp(copy, failure, true, applier)) {
            releaseHoldAfter(failure);
          }
          throw failure;
        }
        applier.applyOrThrow(target, new Change.SealCopy(copy));
      }
      return verifyAndComplete(proposal, copy);
    }

    private String beginOrResume(SnapshotCopyPreview proposal, TargetSpaceChecker targetSpace)
        throws StorageException {
      var sectors = SectorSizes.of(source, proposal.snapshot(), target, request.pool());
      warnings.addAll(Message.texts(sectors.warnings()));
      if (proposal.resumable().isPresent()) {
        var incomplete = proposal.resumable().get();
        // Keep the name if it must start over. A policy's tags record the requested name, and a
        // copy with another one would count as renamed.
        if (!VolumeTags.hasPolicy(request.tags())) {
          request = request.withName(incomplete.name());
        }
        return incomplete.uuid();
      }
      targetSpace.check(proposal.delta().written());
      var tags = sectors.addTo(request.tags());
      for (var tag : List.of(VolumeTags.CRASH_CONSISTENT, VolumeTags.FREEZE_FAILED)) {
        if (proposal.snapshot().tags().contains(tag)) {
          tags.add(tag);
        }
      }
      tags.addAll(VolumeTags.ofContent(proposal.snapshot().tags()));
      tags.removeIf(tag -> VolumeTags.sourceSequenceIn(List.of(tag)).isPresent());
      Timeline.originalSequenceOf(proposal.snapshot())
          .ifPresent(sequence -> tags.add(VolumeTags.sourceSequence(sequence)));
      return begin(beginCopyChange(request, proposal, tags));
    }

    private Optional<SnapshotCopyResult> verifyAndComplete(
        SnapshotCopyPreview proposal, String uuid) throws StorageException {
      var present = target.basicInventory();
      ReplicaTags.checkNotPromoted(originOf(proposal.snapshot()), present);
      var copy = present.volume(uuid).orElseThrow(() -> notFound(target, uuid));
      var pair = new SnapshotCopyPair(proposal.snapshot(), copy);
      var fingerprint = verifier.fingerprint(pair).map(VolumeTags::fingerprint);
      if (verifier.matches(pair, proposal.base())) {
        applier.applyOrThrow(target, new Change.CompleteCopy(uuid));
        if (fingerprint.isPresent()) {
          applier.applyOrThrow(
              target,
              new Change.SetTags(uuid, new TreeSet<>(Set.of(fingerprint.get())), new TreeSet<>()));
        }
        return Optional.of(result(copy, proposal.base(), false));
      }
      applier.applyOrThrow(target, new Change.Purge(uuid));
      if (proposal.resumable().isEmpty()) {
        var failure =
            new CommandFailed(
                "the new copy %s on %s differed from its source and was deleted; check that nothing else writes to it, and check the disks and the network, then copy again"
                    .formatted(copy.name(), target.name()));
        releaseHoldAfter(failure);
        throw failure;
      }
      warnings.add(
          "the incomplete copy %s had been modified, so the copy started over"
              .formatted(copy.name()));
      return Optional.empty();
    }

    /// A deleted copy needs no hold, but one in another pool of the target may. An error is added
    /// to `failure`.
    private void releaseHoldAfter(StorageException failure) {
      try {
        if (target.basicInventory().volumes().stream()
            .noneMatch(other -> isCopyOf(other, request.snapshot()))) {
          release(source.basicInventory().volume(request.snapshot()).stream(), request.holder());
        }
      } catch (StorageException e) {
        failure.addSuppressed(e);
      }
    }

    /// Checks a pair in the direction in which it was copied. In a reverse copy, the source's size
    /// may be the one that was rounded up.
    private boolean stillMatches(SnapshotCopyPair pair) throws StorageException {
      return isCopyOf(pair.copy(), pair.snapshot().uuid())
          ? verifier.stillMatches(pair)
          : new SnapshotCopyVerifier(/* source= */ target, /* target= */ source, WRITES, progress)
              .stillMatches(
                  new SnapshotCopyPair(/* snapshot= */ pair.copy(), /* copy= */ pair.snapshot()));
    }

    private void reject(StorageSystem systemOfCopy, SnapshotCopyPair pair) throws StorageException {
      applier.applyOrThrow(systemOfCopy, pair.markDiverged(true));
      warnings.add(
          ("%s or its copy %s was modified, so that copy is marked as diverged and was not"
                  + " used as the base for an incremental copy")
              .formatted(pair.snapshot().name(), pair.copy().name()));
    }

    private SnapshotCopyResult result(
        Volume copy, Optional<SnapshotCopyPair> base, boolean unchanged) {
      return new SnapshotCopyResult(
          copy.uuid(),
          copy.name(),
          transferredBytes,
          base.map(pair -> pair.snapshot().name()),
          unchanged,
          List.copyOf(warnings));
    }
  }

  /// Removes incomplete copies of the volume that cannot be resumed because their source or base is
  /// gone.
  private void removeUnresumable(
      SnapshotCopyRequest request,
      SnapshotCopyPreview proposal,
      Inventory sourceInventory,
      Inventory targetInventory)
      throws StorageException {
    var kept = proposal.resumable().map(Volume::uuid);
    for (var copy : incompleteCopies(proposal.snapshot(), request.pool(), targetInventory)) {
      boolean isUnresumable =
          !kept.equals(Optional.of(copy.uuid()))
              && (isCopyOf(copy, request.snapshot())
                  || SalvagedSnapshotView.isAdded(proposal.snapshot())
                  || VolumeTags.copySourceIn(copy.tags())
                      .flatMap(sourceInventory::volume)
                      .isEmpty());
      if (isUnresumable) {
        applier.applyOrThrow(target, new Change.Purge(copy.uuid()));
      }
    }
  }

  private TargetSpaceChecker targetSpace(Inventory targetInventory, String pool) throws NotFound {
    return targetInventory
        .dataPool(pool)
        .map(found -> new TargetSpaceChecker(target, found))
        .orElseThrow(() ->
            new NotFound("%s no longer has pool %s".formatted(targetInventory.system(), pool)));
  }

  private String begin(Change.BeginCopy change) throws StorageException {
    return applier.applyOrThrow(target, change).volumes().stream()
        .filter(created -> !created.equals(change.base()))
        .findFirst()
        .orElseThrow(() -> notFound(target, change.name()));
  }

  private static Change.BeginCopy beginCopyChange(
      SnapshotCopyRequest request, SnapshotCopyPreview proposal, SortedSet<String> tags) {
    var snapshot = proposal.snapshot();
    return new Change.BeginCopy(
        request.pool(),
        request.name(),
        snapshot.sizeBytes(),
        proposal.base().map(base -> base.copy().uuid()).orElse(null),
        snapshot.uuid(),
        originOf(snapshot),
        takenAt(snapshot),
        tags);
  }

  /// A clone of the base has the base's size, which may be too small.
  private void extendIfNeeded(String copy, SnapshotCopyPreview proposal) throws StorageException {
    long currentBytes =
        proposal
            .resumable()
            .or(() -> proposal.base().map(SnapshotCopyPair::copy))
            .map(Volume::sizeBytes)
            .orElse(Long.MAX_VALUE);
    long requiredBytes = proposal.snapshot().sizeBytes();
    if (currentBytes < requiredBytes) {
      applier.applyOrThrow(
          target, new Change.ExtendVolume(copy, requiredBytes, Change.FileSystemResize.LEAVE));
    }
  }

  private void hold(Volume snapshot, String holder) throws StorageException {
    var tag = VolumeTags.hold(holder);
    if (!snapshot.tags().contains(tag) && !SalvagedSnapshotView.isAdded(snapshot)) {
      changeHold(
          snapshot,
          new Change.SetTags(snapshot.uuid(), new TreeSet<>(List.of(tag)), new TreeSet<>()));
    }
  }

  /// Releases the holds on older snapshots. A newer one that was copied first stays held as the
  /// base.
  private void releaseOlderHolds(SnapshotCopyRequest request, Inventory sourceInventory)
      throws StorageException {
    var copied =
        sourceInventory
            .volume(request.snapshot())
            .orElseThrow(() -> notFound(source, request.snapshot()));
    release(
        sourceInventory.volumes().stream()
            .filter(other ->
                originOf(other).equals(originOf(copied)) && Timeline.isOlder(other, copied)),
        request.holder());
  }

  private void release(Stream<Volume> snapshots, String holder) throws StorageException {
    var tag = VolumeTags.hold(holder);
    for (var held : snapshots.filter(one -> one.tags().contains(tag)).toList()) {
      changeHold(
          held, new Change.SetTags(held.uuid(), new TreeSet<>(), new TreeSet<>(List.of(tag))));
    }
  }

  /// A read-only or full pool may be unable to store a hold. That must not prevent the rescue of
  /// its data: without the hold, at worst the next copy is a full one.
  private void changeHold(Volume snapshot, Change.SetTags change) throws StorageException {
    try {
      applier.applyOrThrow(source, change);
    } catch (Refused | StorageException.OutOfSpace refusal) {
      if (source
          .basicInventory()
          .pool(snapshot.pool())
          .filter(pool -> !pool.health().isOk())
          .isEmpty()) {
        throw refusal;
      }
    }
  }
}
