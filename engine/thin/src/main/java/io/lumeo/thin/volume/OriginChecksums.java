package io.lumeo.thin.volume;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.CombinedCrc;
import io.lumeo.block.PageChecksums;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;

/// The checksum of each block of an external origin, in memory. They verify every read, because no
/// timestamp reveals rot, or a write to a block device. Thread-safe once it is filled.
final class OriginChecksums {
  /// Keeps the table within 4 MiB up to an origin of 1 TiB.
  private static final int MAX_BLOCKS = 1 << 20;

  static final int MAX_BLOCK_BYTES = 1 << 20;

  private final long sizeBytes;
  private final int blockBytes;
  private final int checksumOfZeroes;

  /// Each is combined with [#checksumOfZeroes], so that a whole block in a hole needs no record.
  private final int[] checksums;

  OriginChecksums(long sizeBytes) {
    this.sizeBytes = sizeBytes;
    blockBytes =
        Math.clamp(
            Long.highestOneBit(2 * Math.ceilDiv(sizeBytes, MAX_BLOCKS) - 1),
            PageChecksums.PAGE_BYTES,
            MAX_BLOCK_BYTES);
    checksums = new int[Math.toIntExact(Math.ceilDiv(sizeBytes, blockBytes))];
    checksumOfZeroes = crc(ByteBuffer.allocate(blockBytes));
  }

  /// Decodes the result of [#encode]; empty if that is damaged or belongs to other content.
  static Optional<OriginChecksums> decode(byte[] encoded, String digest, long sizeBytes) {
    var table = new OriginChecksums(sizeBytes);
    if (encoded.length != table.encodedBytes()) {
      return Optional.empty();
    }
    ByteBuffer.wrap(encoded).asIntBuffer().get(table.checksums);
    return Arrays.equals(encoded, table.encode(digest)) ? Optional.of(table) : Optional.empty();
  }

  /// Returns the checksums, followed by one of them and of the content's digest.
  byte[] encode(String digest) {
    var encoded = ByteBuffer.allocate(encodedBytes());
    encoded.asIntBuffer().put(checksums);
    int end = checksums.length * Integer.BYTES;
    var crc = new CombinedCrc();
    crc.update(encoded.slice(0, end));
    crc.update(digest.getBytes(StandardCharsets.US_ASCII));
    var bytes = new byte[encoded.capacity()];
    encoded.putInt(end, (int) crc.getValue()).get(bytes);
    return bytes;
  }

  private int encodedBytes() {
    return (checksums.length + 1) * Integer.BYTES;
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
    var block = blocks.asSlice(at, Math.min(blockBytes, blocks.byteSize() - at));
    return crc(block.asByteBuffer()) ^ checksumOfZeroes;
  }

  private static int crc(ByteBuffer bytes) {
    var crc = new CombinedCrc();
    crc.update(bytes);
    return (int) crc.getValue();
  }
}
