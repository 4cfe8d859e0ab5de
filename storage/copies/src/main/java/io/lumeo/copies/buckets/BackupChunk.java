package io.lumeo.copies.buckets;

import io.lumeo.storage.content.VolumeRange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Gatherers;

/// A chunk of a backup: the concatenated non-zero blocks among the 64 blocks of one 4 MiB slot of a
/// snapshot.
///
/// @param slot starts at `slot * SLOT_BYTES`
/// @param blocks bit `i` is set if block `i` is in the chunk
/// @param checksum the SHA-256 of the content, in hexadecimal
record BackupChunk(long slot, long blocks, String checksum) {
  static final int BLOCK_BYTES = 64 << 10;
  static final int SLOT_BYTES = Long.SIZE * BLOCK_BYTES;

  /// The chunks per [io.lumeo.storage.content.VolumeRangeChannel]: at most 2,048 extents, which a
  /// host maps as one device.
  private static final int BATCH_SIZE = 64;

  /// The ranges that the chunk covers in a volume of that size.
  List<VolumeRange> extents(long volumeBytes) {
    return extents(slot, blocks, volumeBytes);
  }

  /// The ranges of the given blocks of a slot. The last block of a volume may be short.
  static List<VolumeRange> extents(long slot, long blocks, long volumeBytes) {
    var extents = new ArrayList<VolumeRange>();
    for (long rest = blocks; rest != 0; rest &= rest - 1) {
      long block = Long.numberOfTrailingZeros(rest);
      extents.add(new VolumeRange(slot * SLOT_BYTES + block * BLOCK_BYTES, BLOCK_BYTES));
    }
    return VolumeRange.normalize(extents, volumeBytes);
  }

  /// The blocks that extents touch, by slot.
  static NavigableMap<Long, Long> blocksOf(List<VolumeRange> extents) {
    var slots = new TreeMap<Long, Long>();
    for (var extent : extents) {
      long last = (extent.end() - 1) / BLOCK_BYTES;
      for (long block = extent.offset() / BLOCK_BYTES; block <= last; block++) {
        slots.merge(block / Long.SIZE, 1L << (block % Long.SIZE), (some, more) -> some | more);
      }
    }
    return slots;
  }

  int lengthBytes(long volumeBytes) {
    long end =
        slot * SLOT_BYTES + (long) (Long.SIZE - Long.numberOfLeadingZeros(blocks)) * BLOCK_BYTES;
    return (int) ((long) Long.bitCount(blocks) * BLOCK_BYTES - Math.max(0, end - volumeBytes));
  }

  static <T> List<List<T>> batches(Collection<T> chunks) {
    return chunks.stream().gather(Gatherers.<T>windowFixed(BATCH_SIZE)).toList();
  }
}
