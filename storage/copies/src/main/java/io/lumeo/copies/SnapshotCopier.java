package io.lumeo.copies;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.CommandFailed;
import io.lumeo.storage.StorageFailure.NotFound;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.Delta;
import io.lumeo.storage.naming.OwnTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.IncompleteCopies;
import io.lumeo.storage.plan.Outcome;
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
/// are checked for modifications first; see [CopyVerifier]. An interrupted copy is resumed. A tag
/// on the copy names its source, so neither side keeps state.
///
/// The last copied snapshot is held on the source until the next copy is complete; without it the
/// whole volume would be sent again.
///
/// Thread-safe for different volumes.
public final class SnapshotCopier {
  private final StorageSystem source;
  private final StorageSystem target;
  private final Applier applier;

  /// Plans and applies a change on either system.
  @FunctionalInterface
  public interface Applier {
    /// Plans and applies the change.
    ///
    /// @throws StorageFailure if the change is rejected or fails
    Outcome apply(StorageSystem system, Change change) throws StorageFailure;

    /// Like [#apply], but treats a rollback as a failure.
    ///
    /// @throws StorageFailure if the change is rejected, fails or is rolled back
    default Outcome complete(StorageSystem system, Change change) throws StorageFailure {
      var outcome = apply(system, change);
      if (outcome.result() == Outcome.Result.UNDONE) {
        throw new CommandFailed(
            "%s could not %s and rolled the change back; retry the copy"
                .formatted(system.name(), change.kind().replace('-', ' ')));
      }
      return outcome;
    }
  }

  /// @param source the system that has the snapshots
  /// @param target the system that receives the copies
  public SnapshotCopier(StorageSystem source, StorageSystem target, Applier applier) {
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
  public CopyProposal propose(String snapshot, String pool) throws StorageFailure {
    return propose(snapshot, pool, source.outline(), target.outline());
  }

  /// Like [#propose], with all the checks of [#copy].
  ///
  /// @throws StorageFailure if the copy would be rejected or would not fit
  public CopyProposal rehearse(CopyRequest request) throws StorageFailure {
    var there = target.outline();
    var proposal = propose(request.snapshot(), request.pool(), source.outline(), there);
    if (proposal.there().isEmpty() && proposal.begun().isEmpty()) {
      room(there, request.pool()).check(proposal.delta().written());
      var _ = target.plan(beginning(request, proposal, request.tags()));
    }
    return proposal;
  }

  private CopyProposal propose(String uuid, String pool, Inventory here, Inventory there)
      throws StorageFailure {
    var snapshot = here.volume(uuid).orElseThrow(() -> gone(source, uuid));
    checkUnchanging(here, snapshot);
    var pairs = pairs(snapshot, pool, here, there).filter(CopyPair::isReadOnly).toList();
    var whole =
        pairs.stream()
            .filter(pair -> isCopyOf(pair.copy(), uuid))
            .map(CopyPair::copy)
            .findFirst()
            .or(() -> original(snapshot, pool, there));
    if (whole.isPresent()) {
      return new CopyProposal(
          snapshot, whole, Optional.empty(), Optional.empty(), new Delta(List.of(), List.of()));
    }
    for (var begun : incompleteCopies(snapshot, pool, there)) {
      var began = OwnTags.arrivingOnIn(begun.tags());
      var older = began.flatMap(id -> withContentOf(id, here)).filter(Volume::readOnly);
      if (isCopyOf(begun, uuid) && (began.isEmpty() || older.isPresent())) {
        var base =
            pairs.stream().filter(pair -> older.equals(Optional.of(pair.snapshot()))).findFirst();
        return new CopyProposal(
            snapshot, Optional.empty(), Optional.of(begun), base, delta(snapshot, older, pool));
      }
    }
    var base = closest(snapshot, pairs.stream());
    return new CopyProposal(
        snapshot,
        Optional.empty(),
        Optional.empty(),
        base,
        delta(snapshot, base.map(CopyPair::snapshot), pool));
  }

  /// Checks that the source cannot change while it is copied.
  ///
  /// @throws Refused if it is not a complete, read-only snapshot
  public static void checkUnchanging(Inventory here, Volume snapshot) throws Refused {
    IncompleteCopies.check(snapshot);
    if (!snapshot.isSnapshot()) {
      throw new Refused(
          "%s is not a snapshot and could change during the copy; take a snapshot first"
              .formatted(here.nameOf(snapshot)));
    }
    if (!snapshot.readOnly()) {
      throw new Refused(
          ("%s is writable, so its copy could diverge; make it read-only first, or take a"
              + " read-only snapshot")
              .formatted(here.nameOf(snapshot)));
    }
  }

  /// The original snapshot, when a copy is sent back to its source.
  private static Optional<Volume> original(Volume copy, String pool, Inventory there) {
    return OwnTags.copiedIn(copy.tags())
        .filter(_ -> !copy.tags().contains(OwnTags.DIVERGED))
        .flatMap(there::volume)
        .filter(snapshot ->
            snapshot.isSnapshot() && snapshot.readOnly() && snapshot.pool().equals(pool));
  }

  private Delta delta(Volume snapshot, Optional<Volume> older, String pool) throws StorageFailure {
    return source
        .delta(snapshot.uuid(), older.map(Volume::uuid).orElse(null))
        .alignedTo(target.sectorBytes(pool), snapshot.sizeBytes());
  }

  /// The incomplete copies in a pool of any snapshot of the same volume.
  private static List<Volume> incompleteCopies(Volume snapshot, String pool, Inventory there) {
    return there.volumes().stream()
        .filter(copy -> copy.isIncompleteCopy() && !OwnTags.isInTrash(copy.tags()))
        .filter(copy -> copy.pool().equals(pool) && originOf(snapshot).equals(copy.origin()))
        .toList();
  }

  private static boolean isCopyOf(Volume copy, String snapshot) {
    return OwnTags.copiedIn(copy.tags()).filter(snapshot::equals).isPresent();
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
        .map(volume -> OwnTags.trashedNameIn(volume.tags()).orElse(volume.name()))
        .or(() -> OwnTags.copiedVolumeIn(snapshot.tags()))
        .orElse(snapshot.name());
  }

  private static NotFound gone(StorageSystem system, String uuid) {
    return new NotFound(
        "%s no longer exists on %s"
            .formatted(HumanFormat.sanitize(uuid), system.name()));
  }

  /// The snapshot with this UUID, or one that is tagged as having the same content.
  private static Optional<Volume> withContentOf(String uuid, Inventory here) {
    return here.volume(uuid)
        .or(() ->
            here.volumes().stream()
                .filter(one -> one.tags().contains(OwnTags.sameAs(uuid)))
                .findFirst());
  }

  /// The snapshots of the same volume that both systems have, according to their tags.
  private static Stream<CopyPair> pairs(
      Volume snapshot, String pool, Inventory here, Inventory there) {
    return Stream.concat(
            CopyPair.allOf(originOf(snapshot), pool, here, there),
            moved(snapshot, pool, here, there))
        .filter(pair -> !pair.isDiverged() && pair.canBeBaseOf(snapshot));
  }

  /// The snapshot pairs left by a migration of the volume out of that pool.
  private static Stream<CopyPair> moved(
      Volume snapshot, String pool, Inventory here, Inventory there) {
    return here.snapshotsOf(originOf(snapshot)).stream()
        .flatMap(first ->
            OwnTags.sameAsIn(first.tags())
                .flatMap(there::volume)
                .filter(last -> last.isSnapshot() && last.readOnly() && last.pool().equals(pool))
                .filter(last -> !OwnTags.isInTrash(last.tags()))
                .map(last -> new CopyPair(first, last))
                .stream());
  }

  /// The common snapshot closest in time.
  private static Optional<CopyPair> closest(Volume snapshot, Stream<CopyPair> common) {
    var takenAt = takenAt(snapshot);
    return common.min(
        Comparator.comparing(base -> Duration.between(takenAt(base.snapshot()), takenAt).abs()));
  }

  /// The creation time of a snapshot; for a copy, that of its source.
  public static Instant takenAt(Volume snapshot) {
    var createdAt = snapshot.createdAt();
    return OwnTags.createdIn(snapshot.tags()).orElse(createdAt == null ? Instant.EPOCH : createdAt);
  }

  /// Copies a snapshot, resuming an earlier attempt if possible. On return, the copy equals the
  /// snapshot.
  ///
  /// @throws StorageFailure.OutOfSpace if it would not fit; checked before starting and again
  ///     before each batch
  /// @throws StorageFailure.Cancelled if it is cancelled; the next attempt resumes it
  /// @throws StorageFailure.CommandFailed if the new copy differs from the snapshot; it is deleted
  public Copied copy(CopyRequest request, ProgressMonitor progress) throws StorageFailure {
    var operation = new Operation(request, progress);
    while (true) {
      var copied = operation.attempt();
      if (copied.isPresent()) {
        return copied.get();
      }
    }
  }

  /// One call of [#copy]. An attempt that finds a modified copy excludes it from the next attempt.
  private final class Operation {
    private final ProgressMonitor progress;
    private final CopyVerifier verifier;
    private final Set<String> warnings = new LinkedHashSet<>();
    private CopyRequest request;
    private long transferredBytes;

    Operation(CopyRequest request, ProgressMonitor progress) {
      this.request = request;
      this.progress = progress;
      this.verifier = new CopyVerifier(source, target, progress);
    }

    /// Returns empty if another attempt is needed.
    Optional<Copied> attempt() throws StorageFailure {
      var here = source.outline();
      var there = target.outline();
      var proposal = propose(request.snapshot(), request.pool(), here, there);
      var copied =
          proposal.there().isPresent()
              ? verifyExisting(new CopyPair(proposal.snapshot(), proposal.there().get()))
              : create(proposal, here, there);
      if (copied.isPresent()) {
        releaseOlderHolds(request, here);
      }
      return copied;
    }

    private Optional<Copied> verifyExisting(CopyPair pair) throws StorageFailure {
      if (!stillMatches(pair)) {
        if (isCopyOf(pair.copy(), request.snapshot())) {
          reject(target, pair);
        } else {
          reject(
              source,
              new CopyPair(
                  /* snapshot= */ pair.copy(),
                  /* copy= */ pair.snapshot())); // a reverse copy
        }
        return Optional.empty();
      }
      hold(pair.snapshot(), request.holder());
      return Optional.of(result(pair.copy(), Optional.empty(), true));
    }

    private Optional<Copied> create(CopyProposal proposal, Inventory here, Inventory there)
        throws StorageFailure {
      var snapshot = proposal.snapshot();
      closest(snapshot, pairs(snapshot, request.pool(), here, there))
          .filter(pair -> !pair.isReadOnly())
          .ifPresent(pair ->
              warnings.add(
                  "%s or its copy %s was made writable and is not used as the base"
                      .formatted(pair.snapshot().name(), pair.copy().name())));
      removeUnresumable(request, proposal, here, there);
      var room = room(there, request.pool());
      var copy = beginOrResume(proposal, room);
      // Not earlier: a refused copy would leave the hold.
      hold(snapshot, request.holder());
      // After cloning, or a write to the base between the check and the clone would go unnoticed.
      if (proposal.base().isPresent() && !stillMatches(proposal.base().get())) {
        applier.complete(target, new Change.Purge(copy));
        reject(target, proposal.base().get());
        return Optional.empty();
      }

      if (proposal.begun().filter(Volume::readOnly).isEmpty()) {
        makeLargeEnough(copy, proposal);
        transferredBytes +=
            new Transfer(source, snapshot.uuid(), target, copy, room, progress)
                .transfer(proposal.delta(), proposal.begun().isPresent());
        applier.complete(target, new Change.SealCopy(copy));
      }
      return verifyAndComplete(proposal, copy);
    }

    private String beginOrResume(CopyProposal proposal, TargetSpace room) throws StorageFailure {
      var sectors = SectorSizes.of(source, proposal.snapshot(), target, request.pool());
      warnings.addAll(sectors.warnings());
      if (proposal.begun().isPresent()) {
        var begun = proposal.begun().get();
        // Keep the name if it must start over. A policy's tags record the requested name, and a
        // copy with another one would count as renamed.
        if (!OwnTags.isOfPolicy(request.tags())) {
          request = JsonRecordMapper.with(request, "name", begun.name());
        }
        return begun.uuid();
      }
      room.check(proposal.delta().written());
      return begin(beginning(request, proposal, sectors.addTo(request.tags())));
    }

    private Optional<Copied> verifyAndComplete(CopyProposal proposal, String uuid)
        throws StorageFailure {
      var copy = target.outline().volume(uuid).orElseThrow(() -> gone(target, uuid));
      var pair = new CopyPair(proposal.snapshot(), copy);
      var fingerprint = verifier.fingerprint(pair).map(OwnTags::fingerprint);
      if (verifier.matches(pair, proposal.base())) {
        applier.complete(target, new Change.CompleteCopy(uuid));
        if (fingerprint.isPresent()) {
          applier.complete(
              target,
              new Change.SetTags(uuid, new TreeSet<>(Set.of(fingerprint.get())), new TreeSet<>()));
        }
        return Optional.of(result(copy, proposal.base(), false));
      }
      applier.complete(target, new Change.Purge(uuid));
      if (proposal.begun().isEmpty()) {
        throw new CommandFailed(
            "the new copy %s on %s differed from its source and was deleted; check that nothing else writes to it, and check the disks and the network, then copy again"
                .formatted(copy.name(), target.name()));
      }
      warnings.add(
          "the incomplete copy %s had been modified, so the copy started over"
              .formatted(copy.name()));
      return Optional.empty();
    }

    /// Checks a pair in the direction in which it was copied. In a reverse copy, the source's size
    /// may be the one that was rounded up.
    private boolean stillMatches(CopyPair pair) throws StorageFailure {
      return isCopyOf(pair.copy(), pair.snapshot().uuid())
          ? verifier.stillMatches(pair)
          : new CopyVerifier(/* source= */ target, /* target= */ source, progress)
              .stillMatches(new CopyPair(/* snapshot= */ pair.copy(), /* copy= */ pair.snapshot()));
    }

    private void reject(StorageSystem systemOfCopy, CopyPair pair) throws StorageFailure {
      applier.complete(systemOfCopy, pair.markDiverged(true));
      warnings.add(
          "%s or its copy %s was modified, so that copy is marked as diverged and was not used"
              .formatted(pair.snapshot().name(), pair.copy().name()));
    }

    private Copied result(Volume copy, Optional<CopyPair> base, boolean unchanged) {
      return new Copied(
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
      CopyRequest request, CopyProposal proposal, Inventory here, Inventory there)
      throws StorageFailure {
    var kept = proposal.begun().map(Volume::uuid);
    for (var copy : incompleteCopies(proposal.snapshot(), request.pool(), there)) {
      boolean isUnresumable =
          !kept.equals(Optional.of(copy.uuid()))
              && (isCopyOf(copy, request.snapshot())
                  || OwnTags.copiedIn(copy.tags()).flatMap(here::volume).isEmpty());
      if (isUnresumable) {
        applier.complete(target, new Change.Purge(copy.uuid()));
      }
    }
  }

  private TargetSpace room(Inventory there, String pool) throws NotFound {
    return there
        .dataPool(pool)
        .map(found -> new TargetSpace(target, found))
        .orElseThrow(() ->
            new NotFound("%s no longer has pool %s".formatted(there.system(), pool)));
  }

  private String begin(Change.BeginCopy change) throws StorageFailure {
    return applier.complete(target, change).volumes().stream()
        .filter(made -> !made.equals(change.base()))
        .findFirst()
        .orElseThrow(() -> gone(target, change.name()));
  }

  private static Change.BeginCopy beginning(
      CopyRequest request, CopyProposal proposal, SortedSet<String> tags) {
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
  private void makeLargeEnough(String copy, CopyProposal proposal) throws StorageFailure {
    long now =
        proposal
            .begun()
            .or(() -> proposal.base().map(CopyPair::copy))
            .map(Volume::sizeBytes)
            .orElse(Long.MAX_VALUE);
    long wanted = proposal.snapshot().sizeBytes();
    if (now < wanted) {
      applier.complete(target, new Change.ExtendVolume(copy, wanted, Change.WithFileSystem.LEAVE));
    }
  }

  private void hold(Volume snapshot, String holder) throws StorageFailure {
    var tag = OwnTags.hold(holder);
    if (!snapshot.tags().contains(tag)) {
      changeHold(
          snapshot,
          new Change.SetTags(snapshot.uuid(), new TreeSet<>(List.of(tag)), new TreeSet<>()));
    }
  }

  /// Releases the holds on older snapshots. A newer one that was copied first stays held as the
  /// base.
  private void releaseOlderHolds(CopyRequest request, Inventory here) throws StorageFailure {
    var copied =
        here.volume(request.snapshot()).orElseThrow(() -> gone(source, request.snapshot()));
    var tag = OwnTags.hold(request.holder());
    for (var other : here.volumes()) {
      if (other.tags().contains(tag)
          && originOf(other).equals(originOf(copied))
          && takenAt(other).isBefore(takenAt(copied))) {
        changeHold(
            other, new Change.SetTags(other.uuid(), new TreeSet<>(), new TreeSet<>(List.of(tag))));
      }
    }
  }

  /// A read-only or full pool may be unable to store a hold. That must not prevent the rescue of
  /// its data: without the hold, at worst the next copy is a full one.
  private void changeHold(Volume snapshot, Change.SetTags change) throws StorageFailure {
    try {
      applier.complete(source, change);
    } catch (Refused | StorageFailure.OutOfSpace refusal) {
      if (source.outline().pool(snapshot.pool()).filter(pool -> !pool.health().isOk()).isEmpty()) {
        throw refusal;
      }
    }
  }
}
