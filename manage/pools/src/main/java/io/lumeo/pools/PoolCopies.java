package io.lumeo.pools;

import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Change.BeginCopy;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.Words;
import io.lumeo.thin.Volume;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Plans copies of snapshots from other systems. Each begins as a clone of the previous copy, is
/// tagged as arriving, and becomes a snapshot when complete.
record PoolCopies(PoolState state, PoolDrafting draft) {

  PoolDrafting begin(BeginCopy change) throws StorageFailure {
    PoolGuards.isThisPool(state, change.pool());
    PoolGuards.hasRoom(state.pool());
    zeroesNewBlocks(state.pool());
    PoolGuards.nameIsFree(state, change.name());
    PoolGuards.tagsOfNew(change.tags());
    draft.require("no volume is called '%s'", change.name());
    var base = change.base();
    return base == null ? empty(change) : onBase(change, PoolGuards.volume(state, base));
  }

  /// A copy is written only where its snapshot has data. The rest of a new block would hold stale
  /// data that is no part of the snapshot.
  private static void zeroesNewBlocks(PoolSummary pool) throws Refused {
    if (!pool.options().zeroNewBlocks()) {
      throw new Refused(
          "the pool does not zero new blocks, so a copy there would show what others have deleted",
          RemedyAction.ENABLE_ZEROING.of().withInstruction("let it: {command}"));
    }
  }

  /// Exactly the snapshot's size, so that a restore from here gives the same volume.
  private PoolDrafting empty(BeginCopy change) {
    var name = change.name();
    var size = Words.bytes(change.sizeBytes());
    return draft
        .create(name, change.sizeBytes(), tags(change, null), null, null)
        .expect("an empty volume '%s' of %s, which a copy is written to", name, size);
  }

  private PoolDrafting onBase(BeginCopy change, Volume base) throws StorageFailure {
    PoolGuards.clockGoesOn(state.pool(), 1);
    var copied = OwnTags.copiedIn(base.tags());
    if (!base.isSnapshot()) {
      throw new Refused(
          "'%s' is no whole copy of a snapshot, so nothing can be built on it"
              .formatted(base.name()));
    }
    var name = change.name();
    return draft
        .touching(base)
        .cloneOf(base, name, tags(change, copied.orElse(state.uuid(base))), null)
        .expect("a volume '%s' that begins as '%s', which a copy is written to", name, base.name());
  }

  private SortedSet<String> tags(BeginCopy change, @Nullable String base) {
    var tags = draft.newTags(change.tags(), change.origin());
    tags.add(OwnTags.arriving(base));
    tags.add(OwnTags.copy(change.snapshot()));
    tags.add(OwnTags.created(change.createdAt()));
    return tags;
  }

  /// Makes a copy read-only and, if `complete`, removes the tag that marks it as incomplete. The
  /// freeze detects open clients, and waits for one that has just left.
  PoolDrafting seal(String uuid, boolean complete) throws StorageFailure {
    var volume = PoolGuards.volume(state, uuid);
    draft.touching(volume);
    if (!OwnTags.isArriving(volume.tags())) {
      return draft.note("'%s' is not about to become a copy", volume.name());
    }
    if (!volume.isSnapshot()) {
      draft.step(
          "make a snapshot of '%s' itself".formatted(volume.name()),
          new PoolAction.Freeze(state.uuid(volume), volume.name()));
    }
    if (complete) {
      var tags = new TreeSet<>(volume.tags());
      tags.removeIf(tag -> OwnTags.isArriving(List.of(tag)));
      draft.retag(volume, tags);
    }
    return draft.expect("'%s' is a snapshot, and nobody writes to it", volume.name());
  }
}
