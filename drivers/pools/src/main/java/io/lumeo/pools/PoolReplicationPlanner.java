package io.lumeo.pools;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Message;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change.BeginCopy;
import java.util.List;
import java.util.TreeSet;

/// Plans the receipt of replicated snapshots in a pool. Each starts as a clone of the previous one,
/// is tagged as incomplete, and becomes a snapshot when the transfer ends.
record PoolReplicationPlanner(PoolState state, PoolPlanBuilder builder) {

  PoolPlanBuilder begin(BeginCopy change) throws StorageException {
    PoolChangeValidator.requirePool(state, change.pool());
    PoolChangeValidator.requireFreeSpace(state.pool());
    requireZeroing(state.pool());
    var copy = builder.newCopy(change);
    builder.require("no volume is named '%s'", copy.storedName());
    if (change.base() == null) {
      return builder
          .create(copy.storedName(), change.sizeBytes(), copy.tags(), null, null)
          .expect(
              "an empty volume '%s' of %s to receive the copy",
              change.name(), HumanFormat.bytes(change.sizeBytes()));
    }
    PoolChangeValidator.requireSnapshotTicks(state.pool(), 1);
    var base = state.get(change.base());
    return builder
        .requireVolume(base)
        .cloneOf(base, copy.storedName(), copy.tags(), null, null)
        .expect("a volume '%s', based on '%s', to receive the copy", change.name(), base.name());
  }

  /// A copy is written only where its snapshot has data. The rest of a new block would hold stale
  /// data that is no part of the snapshot.
  private static void requireZeroing(PoolSummary pool) throws Refused {
    if (!pool.options().zeroNewBlocks()) {
      throw new Refused(
          Message.of("the pool does not zero new blocks, so a copy could expose deleted data"),
          RemedyAction.ENABLE_ZEROING.of().withInstruction("enable zeroing: {command}"));
    }
  }

  /// Makes a copy read-only and, if `complete`, removes the tag that marks it as incomplete. The
  /// freeze detects open clients, and waits for one that has just left.
  PoolPlanBuilder seal(String uuid, boolean complete) throws StorageException {
    var volume = PoolChangeValidator.requireVolume(state, uuid);
    builder.requireVolume(volume);
    if (!VolumeTags.isIncompleteCopy(volume.tags())) {
      return builder.note("'%s' is not an incoming replicated snapshot", volume.name());
    }
    if (!volume.isSnapshot()) {
      builder.step(
          Message.of("convert '%s' to a snapshot", volume.name()),
          new PoolAction.Freeze(state.uuid(volume), volume.name()));
    }
    if (complete) {
      var tags = new TreeSet<>(volume.tags());
      tags.removeIf(tag -> VolumeTags.isIncompleteCopy(List.of(tag)));
      builder.retag(volume, tags);
    }
    return builder.expect("'%s' is a read-only snapshot", volume.name());
  }
}
