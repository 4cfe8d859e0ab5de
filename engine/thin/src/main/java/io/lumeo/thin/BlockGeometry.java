package io.lumeo.thin;

/// Converts byte offsets to block numbers and offsets within blocks. A division costs as much as a
/// tree lookup, so it uses a shift in the common case of a power-of-two block size.
final class BlockGeometry {
  private static final int NO_SHIFT = -1;

  private final long blockBytes;
  private final int shift;

  BlockGeometry(long blockBytes) {
    this.blockBytes = blockBytes;
    this.shift = Long.bitCount(blockBytes) == 1 ? Long.numberOfTrailingZeros(blockBytes) : NO_SHIFT;
  }

  /// The block that holds the byte at `offset`, which is not negative.
  long block(long offset) {
    return shift == NO_SHIFT ? offset / blockBytes : offset >>> shift;
  }

  /// Returns the position of `offset` within its block.
  long offsetInBlock(long offset) {
    return offset - block(offset) * blockBytes;
  }

  /// Whether a range lies in one block.
  boolean isInOneBlock(long offset, long lengthBytes) {
    return offsetInBlock(offset) + lengthBytes <= blockBytes;
  }

  /// How much of a range lies in its first block.
  long lengthInFirstBlock(long offset, long lengthBytes) {
    return Math.min(lengthBytes, blockBytes - offsetInBlock(offset));
  }
}
