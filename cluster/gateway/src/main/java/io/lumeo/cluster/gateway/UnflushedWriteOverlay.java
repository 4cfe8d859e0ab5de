package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.DatanodeRequest;
import java.lang.foreign.MemorySegment;
import java.util.List;

/// The applied but unflushed writes of a stopped session. Every current replica has all flushed
/// writes, so any of them and this overlay give the extent's content while writes wait.
///
/// @param writes oldest first
record UnflushedWriteOverlay(List<PendingWrite> writes) {
  static final UnflushedWriteOverlay NONE = new UnflushedWriteOverlay(List.of());

  /// Creates an overlay that keeps the data of `writes` until its [#release], even if they are
  /// flushed meanwhile.
  static UnflushedWriteOverlay retaining(List<PendingWrite> writes) {
    writes.forEach(write -> write.data().retain());
    return new UnflushedWriteOverlay(writes);
  }

  void release() {
    writes.forEach(write -> write.data().release());
  }

  DatanodeRequest.DataReply applyTo(DatanodeRequest.DataReply reply, ExtentRange range) {
    if (writes.isEmpty() || reply.bytes().byteSize() != range.lengthBytes()) {
      return reply; // the reader rejects a reply of the wrong length
    }
    var bytes = MemorySegment.ofArray(new byte[(int) range.lengthBytes()]);
    reply.bytes().moveTo(bytes);
    writes.forEach(write -> write.copyTo(bytes, range));
    return new DatanodeRequest.DataReply(bytes);
  }

  DatanodeRequest.BlockBitmap applyTo(DatanodeRequest.BlockBitmap mapped, int blockBytes) {
    var blocks = mapped.toBitSet();
    for (var write : writes) {
      if (!write.punches()) {
        var piece = write.piece;
        blocks.set(
            (int) (piece.offset() / blockBytes),
            (int) Math.ceilDiv(piece.offset() + piece.lengthBytes(), blockBytes));
      }
    }
    return DatanodeRequest.BlockBitmap.of(blocks);
  }
}
