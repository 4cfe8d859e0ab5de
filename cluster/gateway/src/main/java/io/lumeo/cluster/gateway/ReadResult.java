package io.lumeo.cluster.gateway;

import io.lumeo.block.aio.Payload;
import java.lang.foreign.MemorySegment;
import java.util.List;

/// The data of a read, still in the buffers in which it has arrived. It can be moved once, on any
/// thread.
///
/// @param parts in order, without gaps
record ReadResult(List<Payload> parts) {
  void moveTo(MemorySegment target) {
    long offset = 0;
    for (var part : parts) {
      part.moveTo(target.asSlice(offset, part.byteSize()));
      offset += part.byteSize();
    }
  }

  MemorySegment moveToHeap() {
    long lengthBytes = parts.stream().mapToLong(Payload::byteSize).sum();
    var bytes = MemorySegment.ofArray(new byte[Math.toIntExact(lengthBytes)]);
    moveTo(bytes);
    return bytes;
  }
}
