package io.lumeo.pools;

import io.lumeo.common.text.Words;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.naming.OwnTags;
import io.lumeo.storage.plan.Change.BeginCopy;
import java.util.List;
import java.util.TreeSet;

/// Plans copies of snapshots from other systems. Each begins as a clone of the previous copy, is
/// tagged as arriving, and becomes a snapshot when complete.
record PoolCopies(PoolState state, PoolPlanBuilder draft) {

  PoolPlanBuilder begin(BeginCopy change) throws StorageFailure {
    PoolGuards.isThisPool(state, change.pool());
    PoolGuards.hasRoom(state.pool());
    zeroesNewBlocks(state.pool());
    var copy = draft.newCopy(change);
    draft.require("no volume is called '%s'", copy.storedName());
    if (change.base() == null) {
      return draft
          .create(copy.storedName(), change.sizeBytes(), copy.tags(), null, null)
          .expect(
              "an empty volume '%s' of %s, which a copy is written to",
              change.name(), Words.bytes(change.sizeBytes()));
    }
    PoolGuards.clockGoesOn(state.pool(), 1);
    var base = state.get(change.base());
    return draft
        .touching(base)
        .cloneOf(base, copy.storedName(), copy.tags(), null)
        .expect(
            "a volume '%s' that begins as '%s', which a copy is written to",
            change.name(), base.name());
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

  /// Makes a copy read-only and, if `complete`, removes the tag that marks it as incomplete. The
  /// freeze detects open clients, and waits for one that has just left.
  PoolPlanBuilder seal(String uuid, boolean complete) throws StorageFailure {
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
