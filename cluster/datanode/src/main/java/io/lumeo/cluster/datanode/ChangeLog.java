package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.DatanodeRequest.Blocks;
import io.lumeo.cluster.protocol.DatanodeRequest.Mark;
import io.lumeo.cluster.protocol.Geometry;
import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/// Tracks when each block of a replica last changed, so that the next resync round can skip
/// unchanged blocks.
final class ChangeLog {
  private final long id;
  private final long[] changedAt;
  private long tick;
  private long usedNanos;

  ChangeLog(long id, Geometry geometry) {
    this.id = id;
    this.changedAt = new long[geometry.extentBlocks()];
  }

  /// Called after a change completes, so a change in progress when a cursor is taken counts as
  /// later.
  void note(int firstBlock, int endBlock) {
    Arrays.fill(changedAt, firstBlock, endBlock, ++tick);
  }

  Mark mark(long nowNanos) {
    usedNanos = nowNanos;
    return new Mark(id, tick);
  }

  long usedNanos() {
    return usedNanos;
  }

  /// Null if the cursor belongs to another tracker.
  @Nullable Blocks since(@Nullable Mark mark) {
    if (mark == null || mark.log() != id) {
      return null;
    }
    var changed = new BitSet();
    for (int block = 0; block < changedAt.length; block++) {
      changed.set(block, changedAt[block] > mark.tick());
    }
    return Blocks.of(changed);
  }
}
