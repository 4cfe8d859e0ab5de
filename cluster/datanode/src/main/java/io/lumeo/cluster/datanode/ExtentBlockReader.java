package io.lumeo.cluster.datanode;

import io.lumeo.block.StorageException;
import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.store.ExtentStore;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.function.Function;

/// Reads whole blocks, reporting damage as a result rather than an exception. Calls block.
final class ExtentBlockReader {
  private ExtentBlockReader() {}

  /// Reads a block into a pooled buffer, which is valid only while `examiner` runs.
  ///
  /// @return empty if the block is damaged
  static <T> Optional<T> examine(
      ExtentStore store,
      ExtentGeometry geometry,
      long pid,
      int block,
      Function<MemorySegment, T> examiner)
      throws IOException {
    var buffer = Payload.allocate(geometry.blockBytes(), 0);
    try {
      return tryRead(store, pid, block, buffer.segment())
          ? Optional.of(examiner.apply(buffer.segment()))
          : Optional.empty();
    } finally {
      buffer.release();
    }
  }

  /// Fills `target`, which has the size of a block. Returns false if the block is damaged.
  static boolean tryRead(ExtentStore store, long pid, int block, MemorySegment target)
      throws IOException {
    try {
      store.read(pid, block * target.byteSize(), target);
      return true;
    } catch (StorageException.Damaged _) {
      return false;
    }
  }
}
