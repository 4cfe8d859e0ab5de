package io.lumeo.persistentdata;

import static io.lumeo.persistentdata.LittleEndian.U64;
import static java.lang.foreign.MemoryLayout.PathElement.groupElement;

import java.lang.foreign.MemoryLayout;
import java.lang.foreign.StructLayout;

/// A block of 16,320 two-bit reference counts: 0, 1, 2, or 3 for "three or more, see the overflow
/// tree".
///
/// | bytes | field | |
/// | --- | --- | --- |
/// | 0..15 | | [MetadataBlockHeader] |
/// | 16..4095 | `entries` | 510 numbers of 64 bits, 32 entries in each |
///
/// Entry i of a word sits in its bits 2i and 2i+1 with the *high* bit of the value at the lower
/// position: a count of one is stored as binary `10`, a count of two as `01`.
final class SpaceMapBitmap {
  static final int ENTRIES_PER_WORD = 32;
  static final int WORD_COUNT = 510;

  /// Entries in one bitmap.
  static final int ENTRIES = WORD_COUNT * ENTRIES_PER_WORD;

  /// The value that indicates that the count is in the overflow tree.
  static final int OVERFLOW = 3;

  static final StructLayout LAYOUT =
      MemoryLayout.structLayout(
          MetadataBlockHeader.LAYOUT.withName("header"),
          MemoryLayout.sequenceLayout(WORD_COUNT, U64).withName("entries"));

  private static final int ENTRIES_OFFSET = (int) LAYOUT.byteOffset(groupElement("entries"));
  static final long LOW_BITS = 0x5555_5555_5555_5555L;

  private SpaceMapBitmap() {}

  static int get(byte[] bitmap, int entry) {
    long word = swap(word(bitmap, entry / ENTRIES_PER_WORD));
    return (int) (word >>> shift(entry)) & 3;
  }

  /// Extracts the entry of `block` from the element of [#toLongs] that contains it.
  static int get(long word, long block) {
    return (int) (word >>> (2 * ((int) block & (ENTRIES_PER_WORD - 1)))) & 3;
  }

  /// Returns the bitmap as longs in which each entry is a plain two-bit number.
  static long[] toLongs(byte[] bitmap) {
    var longs = LittleEndian.getLongs(bitmap, ENTRIES_OFFSET, WORD_COUNT);
    for (int i = 0; i < longs.length; i++) {
      longs[i] = swap(longs[i]);
    }
    return longs;
  }

  /// The low bit of each entry of a word that is [#OVERFLOW].
  static long overflowing(long word) {
    return word & (word >>> 1) & LOW_BITS;
  }

  static void set(byte[] bitmap, int entry, int value) {
    int index = entry / ENTRIES_PER_WORD;
    long cleared = swap(word(bitmap, index)) & ~(3L << shift(entry));
    setWord(bitmap, index, swap(cleared | ((long) value << shift(entry))));
  }

  /// The first entry in `[from, to)` that is zero and is not marked in any of the `held` bit sets
  /// (one bit per entry); -1 if there is none.
  static int findZero(byte[] bitmap, int from, int to, Iterable<long[]> held) {
    for (int index = from / ENTRIES_PER_WORD; index * ENTRIES_PER_WORD < to; index++) {
      long word = word(bitmap, index);
      long zeroes = ~(word | (word >>> 1)) & LOW_BITS;
      for (; zeroes != 0; zeroes &= zeroes - 1) {
        int entry = index * ENTRIES_PER_WORD + Long.numberOfTrailingZeros(zeroes) / 2;
        if (entry >= to) {
          return -1;
        }
        if (entry >= from && !isHeld(entry, held)) {
          return entry;
        }
      }
    }
    return -1;
  }

  private static boolean isHeld(int entry, Iterable<long[]> held) {
    for (var bits : held) {
      if ((bits[entry >>> 6] & (1L << entry)) != 0) {
        return true;
      }
    }
    return false;
  }

  /// Returns the number of zero entries.
  static int zeroCount(byte[] bitmap) {
    return ENTRIES - nonZeroCount(bitmap, 0);
  }

  /// Returns the number of non-zero entries at or after `first`.
  static int nonZeroCount(byte[] bitmap, int first) {
    var longs = LittleEndian.getLongs(bitmap, ENTRIES_OFFSET, WORD_COUNT);
    longs[first / ENTRIES_PER_WORD] &= -1L << shift(first);
    int count = 0;
    for (int index = first / ENTRIES_PER_WORD; index < WORD_COUNT; index++) {
      count += Long.bitCount((longs[index] | (longs[index] >>> 1)) & LOW_BITS);
    }
    return count;
  }

  /// Copies all entries into `counts`, one byte each, from `begin` on; entries beyond the array are
  /// left out.
  static void unpack(byte[] bitmap, byte[] counts, int begin) {
    int entries = Math.min(ENTRIES, counts.length - begin);
    for (int entry = 0; entry < entries; entry += ENTRIES_PER_WORD) {
      long word = swap(word(bitmap, entry / ENTRIES_PER_WORD));
      int end = Math.min(entries, entry + ENTRIES_PER_WORD);
      for (int i = entry; i < end; i++, word >>>= 2) {
        counts[begin + i] = (byte) (word & 3);
      }
    }
  }

  /// Fills the bitmap from the two low bits of `counts`, the opposite of [#unpack]; entries beyond
  /// the array are zero.
  static void pack(byte[] bitmap, byte[] counts, int begin) {
    for (int index = 0; index < WORD_COUNT; index++) {
      int first = begin + index * ENTRIES_PER_WORD;
      int entries = Math.min(ENTRIES_PER_WORD, counts.length - first);
      long word = 0;
      for (int i = 0; i < entries; i++) {
        word |= (counts[first + i] & 3L) << (2 * i);
      }
      setWord(bitmap, index, swap(word));
    }
  }

  /// Exchanges the bits of every entry; its own inverse.
  private static long swap(long word) {
    return ((word & LOW_BITS) << 1) | ((word >>> 1) & LOW_BITS);
  }

  private static int shift(int entry) {
    return entry % ENTRIES_PER_WORD * 2;
  }

  private static long word(byte[] bitmap, int index) {
    return LittleEndian.getLong(bitmap, ENTRIES_OFFSET + Long.BYTES * index);
  }

  private static void setWord(byte[] bitmap, int index, long word) {
    LittleEndian.setLong(bitmap, ENTRIES_OFFSET + Long.BYTES * index, word);
  }
}
