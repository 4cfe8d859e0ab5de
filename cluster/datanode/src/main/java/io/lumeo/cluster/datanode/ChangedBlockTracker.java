package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.DatanodeRequest.BlockBitmap;
import io.lumeo.cluster.protocol.DatanodeRequest.ChangeCursor;
import io.lumeo.cluster.protocol.ExtentGeometry;
import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/// Tracks when each block of a replica last changed, so that the next resync round can skip
/// unchanged blocks.
final class ChangedBlockTracker {
  private final long id;
  private final long[] changedAt;
  private long tick;
  private long usedNanos;

  ChangedBlockTracker(long id, ExtentGeometry geometry) {
    this.id = id;
    this.changedAt = new long[geometry.extentBlocks()];
  }

  /// Called after a change completes, so a change in progress when a cursor is taken counts as
  /// later.
  void recordChange(int firstBlock, int endBlock) {
    Arrays.fill(changedAt, firstBlock, endBlock, ++tick);
  }

  ChangeCursor cursor(long nowNanos) {
    usedNanos = nowNanos;
    return new ChangeCursor(id, tick);
  }

  long usedNanos() {
    return usedNanos;
  }

  /// Null if the cursor belongs to another tracker.
  @Nullable BlockBitmap since(@Nullable ChangeCursor cursor) {
    if (cursor == null || cursor.log() != id) {
      return null;
    }
    var changed = new BitSet();
    for (int block = 0; block < changedAt.length; block++) {
      changed.set(block, changedAt[block] > cursor.tick());
    }
    return BlockBitmap.of(changed);
  }
}
