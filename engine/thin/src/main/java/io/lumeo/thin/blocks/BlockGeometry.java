package io.lumeo.thin.blocks;

import io.lumeo.thin.metadata.BlockMapping;

/// Converts byte offsets to block numbers and offsets within blocks. A division costs as much as a
/// tree lookup, so it uses a shift in the common case of a power-of-two block size.
public final class BlockGeometry {
  private static final int NO_SHIFT = -1;

  /// The most that one batch transfers, unless a block is larger.
  private static final long BATCH_BYTES = 1 << 20;

  private final long blockBytes;
  private final boolean batches;
  private final int shift;

  /// @param batches whether a batch may have several blocks
  public BlockGeometry(long blockBytes, boolean batches) {
    this.batches = batches;
    this.blockBytes = blockBytes;
    this.shift = Long.bitCount(blockBytes) == 1 ? Long.numberOfTrailingZeros(blockBytes) : NO_SHIFT;
  }

  /// The block that holds the byte at `offset`, which is not negative.
  public long block(long offset) {
    return shift == NO_SHIFT ? offset / blockBytes : offset >>> shift;
  }

  /// The first block that lies wholly at or after `offset`.
  public long endBlock(long offset) {
    return block(offset + blockBytes - 1);
  }

  /// Translates an offset in a mapped virtual block to an offset on the data device.
  public long dataOffset(long mapping, long offset) {
    return BlockMapping.dataBlock(mapping) * blockBytes + offsetInBlock(offset);
  }

  /// How much of a range is transferred together. A batch has at most 17 blocks, and ends with a
  /// block or with the range.
  public long lengthOfFirstBatch(long offset, long lengthBytes) {
    if (!batches || blockBytes >= BATCH_BYTES) {
      return lengthInFirstBlock(offset, lengthBytes);
    }
    return lengthBytes <= BATCH_BYTES
        ? lengthBytes
        : BATCH_BYTES - offsetInBlock(offset + BATCH_BYTES);
  }

  /// Returns the position of `offset` within its block.
  public long offsetInBlock(long offset) {
    return offset - block(offset) * blockBytes;
  }

  /// Whether a range lies in one block.
  public boolean isInOneBlock(long offset, long lengthBytes) {
    return offsetInBlock(offset) + lengthBytes <= blockBytes;
  }

  /// How much of a range lies in its first block.
  public long lengthInFirstBlock(long offset, long lengthBytes) {
    return Math.min(lengthBytes, blockBytes - offsetInBlock(offset));
  }
}
