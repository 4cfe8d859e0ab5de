package io.lumeo.persistentdata;

/// The reference counts observed during a metadata check. Like a [SpaceMapBitmap] it uses two bits
/// per block, so 32 blocks are counted and [compared][SpaceMapChecker#compare] in one step. Not
/// thread-safe.
public final class ReferenceCounts {
  private static final int WORD_SHIFT = 5;
  private static final int CHUNK_SHIFT = 16;
  private static final int LONGS_PER_CHUNK = 1 << (CHUNK_SHIFT - WORD_SHIFT);

  private final long[][] chunks;

  /// By how much a count exceeds [SpaceMapBitmap#OVERFLOW].
  private final SparseCountArray excess;

  /// Creates zero counts for the blocks `[0, blocks)`.
  public ReferenceCounts(long blocks) {
    chunks = new long[Math.toIntExact((blocks >> CHUNK_SHIFT) + 1)][];
    excess = new SparseCountArray(blocks);
  }

  /// Increments the count of each block in `[begin, end)`, which must be in range.
  public void increment(long begin, long end) {
    for (long from = begin, to; from < end; from = to) {
      long first = from & -SpaceMapBitmap.ENTRIES_PER_WORD;
      to = Math.min(end, first + SpaceMapBitmap.ENTRIES_PER_WORD);
      long ones =
          SpaceMapBitmap.LOW_BITS
              >>> (Long.SIZE - 2 * (int) (to - from))
              << (2 * (int) (from - first));
      var chunk = chunks[(int) (first >> CHUNK_SHIFT)];
      if (chunk == null) {
        chunk = new long[LONGS_PER_CHUNK];
        chunks[(int) (first >> CHUNK_SHIFT)] = chunk;
      }
      int index = wordIndex(first);
      long full = SpaceMapBitmap.overflowing(chunk[index]) & ones;
      chunk[index] += ones - full;
      for (; full != 0; full &= full - 1) {
        long block = first + Long.numberOfTrailingZeros(full) / 2;
        excess.set(block, excess.get(block) + 1);
      }
    }
  }

  int get(long block) {
    int count = SpaceMapBitmap.get(word(block), block);
    return count < SpaceMapBitmap.OVERFLOW ? count : count + excess.get(block);
  }

  /// Returns the 32 packed counts that include `block`, in the format of [SpaceMapBitmap#toLongs].
  long word(long block) {
    var chunk = chunks[(int) (block >> CHUNK_SHIFT)];
    return chunk == null ? 0 : chunk[wordIndex(block)];
  }

  private static int wordIndex(long block) {
    return (int) (block >> WORD_SHIFT) & (LONGS_PER_CHUNK - 1);
  }
}
