package io.lumeo.nbd.server;

import static io.lumeo.nbd.protocol.NbdProtocol.U32;

import io.lumeo.nbd.NbdMetadataContext;
import io.lumeo.nbd.protocol.NbdProtocol;
import io.lumeo.nbd.protocol.NbdReplyChunkLayout;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;

/// The reply to BLOCK_STATUS for one metadata context. Adjacent extents with equal flags are
/// merged.
final class BlockStatusReply {
  /// Keeps a reply within 64 KiB. A reply may cover less than the requested range.
  static final int MAX_DESCRIPTORS = 1 << 13;

  private static final int DESCRIPTOR_BYTES = 2 * Integer.BYTES;

  private final int contextId;
  private final int max;
  private long[] lengths = new long[16];
  private int[] flags = new int[16];
  private int count;

  private BlockStatusReply(int contextId, int max) {
    this.contextId = contextId;
    this.max = max;
  }

  /// The status of a range, or of its first extent only.
  static BlockStatusReply of(
      NbdMetadataContext.Selection selected, long offset, long lengthBytes, boolean firstOnly)
      throws IOException {
    var status = new BlockStatusReply(selected.id(), firstOnly ? 1 : MAX_DESCRIPTORS);
    selected.context().query(offset, lengthBytes, status::add);
    if (status.count == 0) {
      throw new IOException(
          "the export reported no status for the range at offset %d, length %d"
              .formatted(offset, lengthBytes));
    }
    return status;
  }

  /// The length of the whole reply.
  int replyBytes() {
    return NbdReplyChunkLayout.BYTES + Integer.BYTES + count * DESCRIPTOR_BYTES;
  }

  /// @param last whether this is the last context in the reply
  void write(MemorySegment segment, long from, long cookie, boolean last) {
    NbdReplyChunkLayout.write(
        segment,
        from,
        last ? NbdProtocol.CHUNK_FLAG_DONE : 0,
        NbdProtocol.CHUNK_BLOCK_STATUS,
        cookie,
        replyBytes() - NbdReplyChunkLayout.BYTES);
    long at = from + NbdReplyChunkLayout.BYTES;
    segment.set(U32, at, contextId);
    at += Integer.BYTES;
    for (int i = 0; i < count; i++) {
      segment.set(U32, at, (int) lengths[i]);
      segment.set(U32, at + Integer.BYTES, flags[i]);
      at += DESCRIPTOR_BYTES;
    }
  }

  private boolean add(long lengthBytes, int extentFlags) {
    if (count > 0 && flags[count - 1] == extentFlags) {
      lengths[count - 1] += lengthBytes;
      return true;
    }
    if (count == max) {
      return false;
    }
    if (count == flags.length) {
      lengths = Arrays.copyOf(lengths, 2 * count);
      flags = Arrays.copyOf(flags, 2 * count);
    }
    lengths[count] = lengthBytes;
    flags[count] = extentFlags;
    count++;
    return true;
  }
}
