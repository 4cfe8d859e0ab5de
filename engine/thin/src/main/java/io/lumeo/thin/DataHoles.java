package io.lumeo.thin;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import java.io.IOException;
import java.util.BitSet;

/// The blocks of a data file that are holes. Freed blocks are punched, so a root that maps holes is
/// likely older than one that does not.
public final class DataHoles {
  /// The blocks with anything in them. Empty if the device tells nothing.
  private final BitSet written = new BitSet();

  /// Asks the device for its extents; it reads no data.
  public DataHoles(BlockDevice data, long blockBytes) throws IOException {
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

  /// How many of `count` blocks from `first` on are holes. None of a file that is all hole, which
  /// says nothing about any root.
  public long within(long first, long count) {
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
