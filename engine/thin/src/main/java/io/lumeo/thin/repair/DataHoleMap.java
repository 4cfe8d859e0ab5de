package io.lumeo.thin.repair;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import java.io.IOException;
import java.util.BitSet;

/// A map of the holes in a pool's data file. Freed blocks are punched, so a root that maps holes is
/// likely older than one that does not.
final class DataHoleMap {
  /// The blocks that contain data. Empty if the device reports none.
  private final BitSet written = new BitSet();

  /// Builds the map from the device's extents, without reading data.
  DataHoleMap(BlockDevice data, long blockBytes) throws IOException {
    if (data.sizeBytes() > 0 && data.sizeBytes() / blockBytes < Integer.MAX_VALUE) {
      data.extents(
          0,
          data.sizeBytes(),
          (offset, length, state) -> {
            if (state != ExtentState.HOLE) {
              written.set(
                  (int) (offset / blockBytes), (int) Math.ceilDiv(offset + length, blockBytes));
            }
            return true;
          });
    }
  }

  /// Counts the holes among `count` blocks starting at `first`. Returns 0 for an entirely sparse
  /// file, which gives no evidence about any root.
  long countHoles(long first, long count) {
    if (written.isEmpty()) {
      return 0;
    }
    long holes = 0;
    for (long block = first; block < first + count; block++) {
      holes += block < written.length() && written.get((int) block) ? 0 : 1;
    }
    return holes;
  }
}
