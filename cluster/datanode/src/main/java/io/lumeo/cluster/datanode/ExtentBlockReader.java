package io.lumeo.cluster.datanode;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.store.ExtentStore;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/// Reads whole blocks, reporting damage as a result rather than an exception. Calls block.
final class ExtentBlockReader {
  private ExtentBlockReader() {}

  /// Null if the block is damaged.
  static byte @Nullable [] read(ExtentStore store, ExtentGeometry geometry, long pid, int block)
      throws IOException {
    var bytes = new byte[geometry.blockBytes()];
    try {
      store.read(pid, (long) block * bytes.length, MemorySegment.ofArray(bytes));
      return bytes;
    } catch (StorageException.Damaged _) {
      return null;
    }
  }
}
