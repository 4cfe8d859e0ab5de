package io.lumeo.persistentdata;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/// The set of blocks that one transaction freed. The last commit still references them, so they
/// must not be overwritten until the transaction is durable.
///
/// One writer; any thread may call [#contains].
public final class FreedBlockSet {
  private static final int WORD_COUNT = SpaceMapBitmap.ENTRIES / Long.SIZE;
  private static final VarHandle WORD = MethodHandles.arrayElementVarHandle(long[].class);

  /// One bit per entry, for each bitmap with freed blocks.
  private final Map<Integer, long[]> bitsByBitmap = new ConcurrentSkipListMap<>();

  private long count;

  FreedBlockSet() {}

  void add(int bitmap, int entry) {
    var bits = bitsByBitmap.computeIfAbsent(bitmap, _ -> new long[WORD_COUNT]);
    long bit = 1L << entry;
    if ((bits[entry >>> 6] & bit) == 0) {
      WORD.setRelease(bits, entry >>> 6, bits[entry >>> 6] | bit);
      count++;
    }
  }

  boolean contains(int bitmap, int entry) {
    if (count == 0) {
      return false;
    }
    var bits = bitsByBitmap.get(bitmap);
    return bits != null && ((long) WORD.getAcquire(bits, entry >>> 6) & (1L << entry)) != 0;
  }

  void removeIfPresent(int bitmap, int entry) {
    var bits = bitsByBitmap.get(bitmap);
    if (bits != null && (bits[entry >>> 6] & (1L << entry)) != 0) {
      bits[entry >>> 6] &= ~(1L << entry);
      count--;
    }
  }

  long @Nullable [] bits(int bitmap) {
    return bitsByBitmap.get(bitmap);
  }

  public boolean isEmpty() {
    return count == 0;
  }

  /// Returns the number of blocks.
  public long count() {
    return count;
  }

  /// Returns the number of contiguous runs; one that spans bitmaps counts once for each.
  public long runCount() {
    long runs = 0;
    for (var bits : bitsByBitmap.values()) {
      long previousBit = 0;
      for (long word : bits) {
        runs += Long.bitCount(word & ~(word << 1 | previousBit));
        previousBit = word >>> 63;
      }
    }
    return runs;
  }

  /// Visits the blocks in maximal contiguous runs.
  public void forEachRun(BlockRangeVisitor visitor) throws IOException {
    long begin = -1;
    long end = -1;
    for (var entry : bitsByBitmap.entrySet()) {
      var bits = entry.getValue();
      long first = (long) entry.getKey() * SpaceMapBitmap.ENTRIES;
      for (int i = nextBit(bits, 0, 0); i < SpaceMapBitmap.ENTRIES; ) {
        int clear = nextBit(bits, i, -1);
        if (first + i != end) {
          if (begin >= 0) {
            visitor.run(begin, end);
          }
          begin = first + i;
        }
        end = first + clear;
        i = nextBit(bits, clear, 0);
      }
    }
    if (begin >= 0) {
      visitor.run(begin, end);
    }
  }

  /// Returns the first set bit at or after `from` (the first clear bit if `inversion` is -1), or
  /// the entry count if there is none.
  private static int nextBit(long[] bits, int from, long inversion) {
    for (int word = from >>> 6; word < WORD_COUNT; word++) {
      long candidates = bits[word] ^ inversion;
      if (word == from >>> 6) {
        candidates &= -1L << from;
      }
      if (candidates != 0) {
        return (word << 6) + Long.numberOfTrailingZeros(candidates);
      }
    }
    return SpaceMapBitmap.ENTRIES;
  }
}
