package io.lumeo.thin.volume;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.PageChecksums;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.zip.CRC32C;

/// The CRC32C of each block of an external origin, in memory. They verify the reads of a block
/// device, which has no timestamp that would reveal a write. Thread-safe once it is filled.
final class OriginChecksums {
  /// Keeps the table within 4 MiB up to an origin of 1 TiB.
  private static final int MAX_BLOCKS = 1 << 20;

  static final int MAX_BLOCK_BYTES = 1 << 20;

  private final long sizeBytes;
  private final int blockBytes;
  private final int[] checksums;

  OriginChecksums(long sizeBytes) {
    this.sizeBytes = sizeBytes;
    blockBytes =
        Math.clamp(
            Long.highestOneBit(2 * Math.ceilDiv(sizeBytes, MAX_BLOCKS) - 1),
            PageChecksums.PAGE_BYTES,
            MAX_BLOCK_BYTES);
    checksums = new int[Math.toIntExact(Math.ceilDiv(sizeBytes, blockBytes))];
  }

  /// Records the content at a multiple of [#MAX_BLOCK_BYTES].
  void record(long offset, MemorySegment blocks) {
    for (long at = 0; at < blocks.byteSize(); at += blockBytes) {
      checksums[indexOf(offset + at)] = checksumAt(blocks, at);
    }
  }

  /// Reads a range, and verifies all blocks that it overlaps.
  ///
  /// @return false if they differ from what was recorded; `target` is then unchanged
  boolean read(BlockDevice device, long offset, MemorySegment target) throws IOException {
    long begin = offset - offset % blockBytes;
    long end =
        Math.min(sizeBytes, Math.ceilDiv(offset + target.byteSize(), blockBytes) * blockBytes);
    try (var arena = Arena.ofConfined()) {
      var blocks = arena.allocate(end - begin);
      device.read(begin, blocks);
      for (long at = 0; at < blocks.byteSize(); at += blockBytes) {
        if (checksums[indexOf(begin + at)] != checksumAt(blocks, at)) {
          return false;
        }
      }
      target.copyFrom(blocks.asSlice(offset - begin, target.byteSize()));
      return true;
    }
  }

  private int indexOf(long offset) {
    return (int) (offset / blockBytes);
  }

  private int checksumAt(MemorySegment blocks, long at) {
    var crc = new CRC32C();
    crc.update(blocks.asSlice(at, Math.min(blockBytes, blocks.byteSize() - at)).asByteBuffer());
    return (int) crc.getValue();
  }
}
