package io.lumeo.pools;

import io.lumeo.storage.Change.BeginCopy;
import io.lumeo.storage.Change.CompleteCopy;
import io.lumeo.storage.Draft;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.PlanId;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.Words;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Plans copies of snapshots from other systems. Each begins as a clone of the previous copy, is
/// tagged as arriving, and becomes a snapshot when complete.
final class PoolCopies {
  private PoolCopies() {}

  static Draft<PoolStep> begin(PoolState state, PoolDrafting draft, BeginCopy change, PlanId id)
      throws StorageFailure {
    PoolGuards.isThisPool(state, change.pool());
    PoolGuards.hasRoom(state.pool());
    zeroesNewBlocks(state.pool());
    PoolGuards.nameIsFree(state, change.name());
    PoolGuards.tagsOfNew(change.tags());
    draft.require("no volume is called '%s'", change.name());
    var base = change.base();
    return base == null
        ? empty(draft, change, id)
        : onBase(state, draft, change, PoolGuards.volume(state, base), id);
  }

  /// A copy is written only where its snapshot has data. The rest of a new block would hold stale
  /// data that is no part of the snapshot.
  private static void zeroesNewBlocks(PoolView pool) throws Refused {
    if (!pool.zeroNewBlocks()) {
      throw new Refused(
          "the pool does not zero new blocks, so a copy there would show what others have deleted; let it: lumeo pool set --zero-new-blocks");
    }
  }

  /// Exactly the snapshot's size, so that a restore from here gives the same volume.
  private static Draft<PoolStep> empty(PoolDrafting draft, BeginCopy change, PlanId id) {
    var name = change.name();
    var size = Words.bytes(change.sizeBytes());
    return draft
        .step(
            PoolStep.of(
                    "make volume '%s' of %s".formatted(name, size),
                    new PoolAction.CreateVolume(
                        name, change.sizeBytes(), tags(change, null, id), null, null, id.text()))
                .undoneBy(new PoolAction.RemoveMade(name, false, id.text())))
        .expect("an empty volume '%s' of %s, which a copy is written to", name, size)
        .finished();
  }

  private static Draft<PoolStep> onBase(
      PoolState state, PoolDrafting draft, BeginCopy change, VolumeView base, PlanId id)
      throws StorageFailure {
    PoolGuards.clockGoesOn(state.pool(), 1);
    var copied = OwnTags.copiedIn(base.tags());
    if (copied.isEmpty() || OwnTags.isArriving(base.tags())) {
      throw new Refused(
          "'%s' is no whole copy of a snapshot, so nothing can be built on it"
              .formatted(base.name()));
    }
    var name = change.name();
    return draft
        .touching(base)
        .step(
            PoolStep.of(
                    "clone '%s' as '%s'".formatted(base.name(), name),
                    new PoolAction.Clone(
                        base.uuid(),
                        base.name(),
                        name,
                        tags(change, copied.get(), id),
                        null,
                        id.text()))
                .undoneBy(new PoolAction.RemoveMade(name, false, id.text())))
        .expect("a volume '%s' that begins as '%s', which a copy is written to", name, base.name())
        .finished();
  }

  private static SortedSet<String> tags(BeginCopy change, @Nullable String base, PlanId id) {
    var tags = PoolPlanner.tagsOf(change.tags(), id, change.origin());
    tags.add(OwnTags.arriving(base));
    tags.add(OwnTags.copy(change.snapshot()));
    tags.add(OwnTags.created(change.createdAt()));
    return tags;
  }

  /// The tag goes last: while it is there, the copy counts as incomplete. The freeze detects open
  /// clients, and waits for one that has just left.
  static Draft<PoolStep> complete(PoolState state, PoolDrafting draft, CompleteCopy change)
      throws StorageFailure {
    var volume = PoolGuards.volume(state, change.volume());
    draft.touching(volume);
    if (!OwnTags.isArriving(volume.tags())) {
      return draft.alreadySo("'%s' is not about to become a copy", volume.name());
    }
    if (!volume.isSnapshot()) {
      draft.step(
          PoolStep.of(
              "make a snapshot of '%s' itself".formatted(volume.name()),
              new PoolAction.Freeze(volume.uuid(), volume.name())));
    }
    var tags = new TreeSet<>(volume.tags());
    tags.removeIf(tag -> OwnTags.isArriving(List.of(tag)));
    return draft
        .step(PoolPlanner.tagging(volume, tags))
        .expect("'%s' is a snapshot, and nobody writes to it", volume.name())
        .finished();
  }
}
