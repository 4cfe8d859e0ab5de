package io.lumeo.copies.buckets;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/// Encodes and decodes the index of a backup: one entry per chunk, in ascending slot order.
final class ChunkIndexCodec {
  /// Bounds the memory of an index. This many full chunks hold 4 TiB.
  static final int MAX_CHUNKS = 1 << 20;

  private static final int CHECKSUM_BYTES = 32;

  /// The slot and the block bitmap, both big-endian, and the checksum.
  static final int ENTRY_BYTES = 2 * Long.BYTES + CHECKSUM_BYTES;

  private ChunkIndexCodec() {}

  static byte[] encode(Collection<BackupChunk> chunks) {
    var index = ByteBuffer.allocate(chunks.size() * ENTRY_BYTES);
    for (var chunk : chunks) {
      index
          .putLong(chunk.slot())
          .putLong(chunk.blocks())
          .put(HexFormat.of().parseHex(chunk.checksum()));
    }
    return index.array();
  }

  /// Decodes a whole number of entries.
  ///
  /// @return empty if they are out of order, or one has no block or a block past the end of the
  ///   volume
  static Optional<List<BackupChunk>> decode(byte[] bytes, long volumeBytes) {
    var chunks = new ArrayList<BackupChunk>();
    long lastBlock = (volumeBytes - 1) / BackupChunk.BLOCK_BYTES;
    long previous = -1;
    for (var index = ByteBuffer.wrap(bytes); index.hasRemaining(); ) {
      long slot = index.getLong();
      long blocks = index.getLong();
      var checksum = new byte[CHECKSUM_BYTES];
      index.get(checksum);
      if (slot <= previous
          || slot > lastBlock / Long.SIZE
          || blocks == 0
          || (slot + 1) * Long.SIZE - 1 - Long.numberOfLeadingZeros(blocks) > lastBlock) {
        return Optional.empty();
      }
      chunks.add(new BackupChunk(slot, blocks, HexFormat.of().formatHex(checksum)));
      previous = slot;
    }
    return Optional.of(chunks);
  }
}
