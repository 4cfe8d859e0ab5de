package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.ExtentGeometry;
import java.util.function.IntPredicate;

/// Adjacent blocks of an extent that are copied together, so that the store can write them with one
/// direct request.
record BlockRun(int first, int count) {
  /// Returns the longest run from `first` whose blocks are all `mergeable`, or else only that
  /// block.
  static BlockRun startingAt(int first, int maxBlocks, IntPredicate mergeable) {
    int count = 0;
    while (count < maxBlocks && mergeable.test(first + count)) {
      count++;
    }
    return new BlockRun(first, Math.max(1, count));
  }

  /// The block after the last.
  int end() {
    return first + count;
  }

  long offset(ExtentGeometry geometry) {
    return (long) first * geometry.blockBytes();
  }

  int lengthBytes(ExtentGeometry geometry) {
    return count * geometry.blockBytes();
  }
}
