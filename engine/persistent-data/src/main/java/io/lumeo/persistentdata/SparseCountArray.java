package io.lumeo.persistentdata;

import java.util.HashMap;
import java.util.Map;

/// A sparse array of per-block counts. It uses one byte per block in lazily allocated chunks, and a
/// map for larger counts.
final class SparseCountArray {
  private static final int CHUNK_SHIFT = 14;
  private static final int CHUNK_BLOCKS = 1 << CHUNK_SHIFT;
  private static final int OVERFLOW = 255;

  private final byte[][] chunks;
  private final Map<Long, Integer> overflow = new HashMap<>();

  SparseCountArray(long blocks) {
    chunks = new byte[Math.toIntExact(Math.ceilDiv(blocks, CHUNK_BLOCKS))][];
  }

  /// @param count not negative
  void set(long block, int count) {
    int index = (int) (block >> CHUNK_SHIFT);
    if (chunks[index] == null) {
      chunks[index] = new byte[CHUNK_BLOCKS];
    }
    chunks[index][(int) block & (CHUNK_BLOCKS - 1)] = (byte) Math.min(count, OVERFLOW);
    if (count >= OVERFLOW) {
      overflow.put(block, count);
    }
  }

  int get(long block) {
    var chunk = chunks[(int) (block >> CHUNK_SHIFT)];
    int count = chunk == null ? 0 : Byte.toUnsignedInt(chunk[(int) block & (CHUNK_BLOCKS - 1)]);
    return count < OVERFLOW ? count : overflow.getOrDefault(block, OVERFLOW);
  }
}
