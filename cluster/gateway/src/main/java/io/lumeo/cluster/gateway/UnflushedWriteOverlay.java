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

  DatanodeRequest.DataReply applyTo(DatanodeRequest.DataReply reply, ExtentRange range) {
    if (writes.isEmpty()) {
      return reply;
    }
    var bytes = MemorySegment.ofArray(new byte[(int) range.lengthBytes()]).copyFrom(reply.bytes());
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
