package io.lumeo.copies;

import io.lumeo.copies.CopyProposal.Base;
import io.lumeo.storage.Change;
import io.lumeo.storage.Delta;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Outcome;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.Progress;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.CommandFailed;
import io.lumeo.storage.StorageFailure.NotFound;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.Words;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Copies snapshots incrementally from one storage system to another, which may be of another kind.
///
/// A copy starts as a snapshot of the previous copy, receives the delta and becomes read-only. So
/// the target cannot diverge, a delta cannot hit the wrong base, and an interrupted copy damages
/// only itself and is resumed. A tag on the copy names its source, so neither side keeps state.
///
/// The last copied snapshot is held on the source until the next copy is complete; without it the
/// whole volume would be sent again.
///
/// Safe for use by several threads, for different volumes.
public final class SnapshotCopier {
  private final StorageSystem source;
  private final StorageSystem target;
  private final Applier applier;

  /// Plans and applies a change on either system.
  @FunctionalInterface
  public interface Applier {
    Outcome apply(StorageSystem system, Change change) throws StorageFailure;

    /// The same, but fails if the system took the change back.
    default Outcome complete(StorageSystem system, Change change) throws StorageFailure {
      var outcome = apply(system, change);
      if (outcome.result() == Outcome.Result.UNDONE) {
        throw new CommandFailed(
            "%s could not %s and took back what it had begun; copy again"
                .formatted(system.name(), change.kind().replace('-', ' ')));
      }
      return outcome;
    }
  }

  /// @param source where the snapshots are taken
  /// @param target where their copies are to be
  public SnapshotCopier(StorageSystem source, StorageSystem target, Applier applier) {
    this.applier = applier;
    this.source = source;
    this.target = target;
  }

  /// Previews a copy. Nothing is changed.
  ///
  /// @param snapshot its uuid
  /// @param pool the uuid of the pool that is to hold its copy
  public CopyProposal propose(String snapshot, String pool) throws StorageFailure {
    return propose(snapshot, pool, source.outline(), target.outline());
  }

  /// The same, with all the checks of [#copy]. Nothing is changed.
  public CopyProposal rehearse(CopyRequest request) throws StorageFailure {
    var there = target.outline();
    var proposal = propose(request.snapshot(), request.pool(), source.outline(), there);
    if (proposal.there().isEmpty() && proposal.begun().isEmpty()) {
      room(there, request.pool()).check(proposal.delta().written());
      var _ = target.plan(beginning(request, proposal));
    }
    return proposal;
  }

  private CopyProposal propose(String uuid, String pool, Inventory here, Inventory there)
      throws StorageFailure {
    var snapshot = here.volume(uuid).orElseThrow(() -> gone(source, uuid));
    checkUnchanging(here, snapshot);
    var copies =
        there.volumes().stream()
            .filter(copy -> copy.pool().equals(pool) && isOfSameVolume(copy, snapshot))
            .toList();
    var same = copies.stream().filter(copy -> isCopyOf(copy, uuid)).toList();
    var whole =
        same.stream()
            .filter(copy -> !OwnTags.isArriving(copy.tags()))
            .findFirst()
            .or(() -> original(snapshot, pool, there));
    if (whole.isPresent()) {
      return new CopyProposal(
          snapshot, whole, Optional.empty(), Optional.empty(), new Delta(List.of(), List.of()));
    }
    for (var begun : same) {
      var began = OwnTags.arrivingOnIn(begun.tags());
      var base =
          began
              .flatMap(id -> withContentOf(id, here))
              .filter(Volume::readOnly)
              .map(was -> new Base(was, begun));
      if (began.isEmpty() || base.isPresent()) {
        return new CopyProposal(
            snapshot, Optional.empty(), Optional.of(begun), base, delta(snapshot, base));
      }
    }
    var base =
        base(snapshot, Stream.concat(copied(here, copies), moved(snapshot, pool, here, there)));
    return new CopyProposal(
        snapshot, Optional.empty(), Optional.empty(), base, delta(snapshot, base));
  }

  /// Refuses what could change while it is copied.
  public static void checkUnchanging(Inventory here, Volume snapshot) throws Refused {
    if (!snapshot.isSnapshot()) {
      throw new Refused(
          "%s is no snapshot, and would change while it is copied; take one of it"
              .formatted(here.nameOf(snapshot)));
    }
    if (!snapshot.readOnly()) {
      throw new Refused(
          "%s can be written to, and then its copy is one of something else; make it read-only first, or take one that is"
              .formatted(here.nameOf(snapshot)));
    }
  }

  /// The original snapshot, when a copy is sent back to its source.
  private static Optional<Volume> original(Volume copy, String pool, Inventory there) {
    return OwnTags.copiedIn(copy.tags())
        .flatMap(there::volume)
        .filter(snapshot ->
            snapshot.isSnapshot() && snapshot.readOnly() && snapshot.pool().equals(pool));
  }

  private Delta delta(Volume snapshot, Optional<Base> base) throws StorageFailure {
    var older = base.map(common -> common.snapshot().uuid()).orElse(null);
    return source.delta(snapshot.uuid(), older).inWholeSectors(snapshot.sizeBytes());
  }

  /// A complete copy that was made writable no longer counts as a copy.
  private static boolean isOfSameVolume(Volume copy, Volume snapshot) {
    return OwnTags.trashedNameIn(copy.tags()).isEmpty()
        && (copy.readOnly() || OwnTags.isArriving(copy.tags()))
        && OwnTags.copiedIn(copy.tags()).isPresent()
        && originOf(snapshot).equals(copy.origin());
  }

  private static boolean isCopyOf(Volume copy, String snapshot) {
    return OwnTags.copiedIn(copy.tags()).filter(snapshot::equals).isPresent();
  }

  /// The uuid of a snapshot's volume. One with an unknown origin is its own lineage.
  public static String originOf(Volume snapshot) {
    var origin = snapshot.origin();
    return origin == null ? snapshot.uuid() : origin;
  }

  private static NotFound gone(StorageSystem system, String uuid) {
    return new NotFound(
        "there is no %s on %s any more; look again"
            .formatted(Words.printable(uuid), system.name()));
  }

  /// The snapshot with this uuid, or one that is the same as that of another system.
  private static Optional<Volume> withContentOf(String uuid, Inventory here) {
    return here.volume(uuid)
        .or(() ->
            here.volumes().stream()
                .filter(one -> one.tags().contains(OwnTags.sameAs(uuid)))
                .findFirst());
  }

  /// The snapshots that have one of these copies.
  private static Stream<Base> copied(Inventory here, List<Volume> copies) {
    return copies.stream()
        .filter(copy -> !OwnTags.isArriving(copy.tags()))
        .flatMap(copy ->
            OwnTags.copiedIn(copy.tags())
                .flatMap(here::volume)
                .map(was -> new Base(was, copy))
                .stream());
  }

  /// What both sides keep of the moment at which the volume moved away from that pool.
  private static Stream<Base> moved(Volume snapshot, String pool, Inventory here, Inventory there) {
    return here.snapshotsOf(originOf(snapshot)).stream()
        .flatMap(first ->
            OwnTags.sameAsIn(first.tags())
                .flatMap(there::volume)
                .filter(last -> last.isSnapshot() && last.readOnly() && last.pool().equals(pool))
                .filter(last -> !OwnTags.isInTrash(last.tags()))
                .map(last -> new Base(first, last))
                .stream());
  }

  /// The common snapshot closest in time. Larger ones are skipped: the volume may have shrunk, and
  /// the copy would stay too large.
  private static Optional<Base> base(Volume snapshot, Stream<Base> common) {
    var takenAt = takenAt(snapshot);
    return common
        .filter(base ->
            base.snapshot().readOnly()
                && base.snapshot().pool().equals(snapshot.pool())
                && base.snapshot().sizeBytes() <= snapshot.sizeBytes())
        .min(
            Comparator.comparing(
                base -> Duration.between(takenAt(base.snapshot()), takenAt).abs()));
  }

  /// When a snapshot was taken; of a copy, when its original was.
  public static Instant takenAt(Volume snapshot) {
    var createdAt = snapshot.createdAt();
    return OwnTags.createdIn(snapshot.tags()).orElse(createdAt == null ? Instant.EPOCH : createdAt);
  }

  /// Copies a snapshot, or as much of it as is not there yet.
  ///
  /// @throws StorageFailure.OutOfSpace before starting, if it would not fit. Space that others use
  ///   meanwhile is noticed before the pool is full
  /// @throws StorageFailure.Cancelled if it was stopped; the next attempt goes on from there
  public Copied copy(CopyRequest request, Progress progress) throws StorageFailure {
    var here = source.outline();
    var there = target.outline();
    var proposal = propose(request.snapshot(), request.pool(), here, there);
    if (proposal.there().isPresent()) {
      hold(proposal.snapshot(), request.holder());
      releaseOlderHolds(request, here);
      var copy = proposal.there().get();
      return new Copied(copy.uuid(), copy.name(), 0, Optional.empty(), true);
    }
    removeUnresumable(request, proposal, here, there);
    var room = room(there, request.pool());
    if (proposal.begun().isEmpty()) {
      room.check(proposal.delta().written());
    }
    var copy =
        proposal.begun().isPresent() ? proposal.begun().get().uuid() : begin(request, proposal);
    // Not earlier: a refused copy would leave the hold.
    hold(proposal.snapshot(), request.holder());
    makeLargeEnough(copy, proposal);
    long carried =
        new Transfer(source, request.snapshot(), target, copy, room, progress)
            .transfer(proposal.delta(), proposal.begun().isPresent());
    applier.complete(target, new Change.CompleteCopy(copy));
    releaseOlderHolds(request, here);
    return new Copied(
        copy,
        proposal.begun().map(Volume::name).orElse(request.name()),
        carried,
        proposal.base().map(base -> base.snapshot().name()),
        false);
  }

  /// Removes incomplete copies of the volume that cannot be resumed because their source or base is
  /// gone.
  private void removeUnresumable(
      CopyRequest request, CopyProposal proposal, Inventory here, Inventory there)
      throws StorageFailure {
    var kept = proposal.begun().map(Volume::uuid);
    for (var copy : there.volumes()) {
      boolean isUnresumable =
          copy.pool().equals(request.pool())
              && OwnTags.isArriving(copy.tags())
              && isOfSameVolume(copy, proposal.snapshot())
              && !kept.equals(Optional.of(copy.uuid()))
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
            new NotFound("%s has no pool %s any more; look again".formatted(there.system(), pool)));
  }

  private String begin(CopyRequest request, CopyProposal proposal) throws StorageFailure {
    var base = proposal.base().map(common -> common.copy().uuid());
    return applier.complete(target, beginning(request, proposal)).volumes().stream()
        .filter(made -> !base.equals(Optional.of(made)))
        .findFirst()
        .orElseThrow(() -> gone(target, request.name()));
  }

  private static Change.BeginCopy beginning(CopyRequest request, CopyProposal proposal) {
    var snapshot = proposal.snapshot();
    return new Change.BeginCopy(
        request.pool(),
        request.name(),
        snapshot.sizeBytes(),
        proposal.base().map(base -> base.copy().uuid()).orElse(null),
        snapshot.uuid(),
        originOf(snapshot),
        takenAt(snapshot),
        request.tags());
  }

  /// What begins as an earlier copy is as large as that.
  private void makeLargeEnough(String copy, CopyProposal proposal) throws StorageFailure {
    long now =
        proposal
            .begun()
            .or(() -> proposal.base().map(Base::copy))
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
