package io.lumeo.persistentdata;

import static io.lumeo.persistentdata.LittleEndian.U32;
import static io.lumeo.persistentdata.LittleEndian.U64;
import static java.lang.foreign.MemoryLayout.PathElement.groupElement;

import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.util.List;

/// The space map index entry of one [bitmap][SpaceMapBitmap].
///
/// | bytes | field | |
/// | --- | --- | --- |
/// | 0..7 | `blocknr` | where the bitmap is |
/// | 8..11 | `nr_free` | its zero entries; of the whole bitmap, even if it runs past the last block |
/// | 12..15 | `none_free_before` | no entry below this one is zero |
record SpaceMapIndexEntry(long block, int freeCount, int noneFreeBefore) {
  static final StructLayout LAYOUT =
      MemoryLayout.structLayout(
          U64.withName("blocknr"), U32.withName("nr_free"), U32.withName("none_free_before"));
  static final int BYTES = (int) LAYOUT.byteSize();

  /// The metadata space map's index is one block: a block header, then the entries of all bitmaps.
  /// That bounds the metadata to 255 bitmaps. Unused entries are zero.
  static final StructLayout BLOCK_LAYOUT =
      MemoryLayout.structLayout(
          MetadataBlockHeader.LAYOUT.withName("header"),
          MemoryLayout.sequenceLayout(
                  (TransactionManager.BLOCK_BYTES - MetadataBlockHeader.BYTES) / BYTES, LAYOUT)
              .withName("index"));

  static final int PER_BLOCK = 255;

  private static final long BLOCK = LAYOUT.byteOffset(groupElement("blocknr"));
  private static final long FREE_COUNT = LAYOUT.byteOffset(groupElement("nr_free"));
  private static final long NONE_FREE_BEFORE = LAYOUT.byteOffset(groupElement("none_free_before"));
  private static final long ENTRIES = BLOCK_LAYOUT.byteOffset(groupElement("index"));

  /// Returns the offset of entry `bitmap` in the metadata space map's index block.
  static long offsetInBlock(int bitmap) {
    return ENTRIES + (long) bitmap * BYTES;
  }

  /// Creates the entry for the bitmap in `block`, recomputing its hints.
  static SpaceMapIndexEntry of(long block, byte[] bitmap) {
    int firstZero = SpaceMapBitmap.findZero(bitmap, 0, SpaceMapBitmap.ENTRIES, List.of());
    return new SpaceMapIndexEntry(
        block,
        SpaceMapBitmap.zeroCount(bitmap),
        firstZero < 0 ? SpaceMapBitmap.ENTRIES : firstZero);
  }

  /// Returns whether these hints contradict the `counted` ones. A search start that is too low is
  /// harmless.
  boolean contradicts(SpaceMapIndexEntry counted) {
    return freeCount != counted.freeCount
        || Integer.compareUnsigned(noneFreeBefore, counted.noneFreeBefore) > 0;
  }

  static SpaceMapIndexEntry read(MemorySegment segment, long offset) {
    return new SpaceMapIndexEntry(
        segment.get(U64, offset + BLOCK),
        segment.get(U32, offset + FREE_COUNT),
        segment.get(U32, offset + NONE_FREE_BEFORE));
  }

  void write(MemorySegment segment, long offset) {
    segment.set(U64, offset + BLOCK, block);
    segment.set(U32, offset + FREE_COUNT, freeCount);
    segment.set(U32, offset + NONE_FREE_BEFORE, noneFreeBefore);
  }
}
