package io.lumeo.cluster.store;

import java.io.IOException;
import java.lang.foreign.MemorySegment;

/// Bytes that are easy to tell apart.
final class TestDataPatterns {
  static final byte[] HEADER = {1, 2, 3};

  private TestDataPatterns() {}

  static MemorySegment filled(long lengthBytes, int value) {
    return ExtentStoreEncoding.onHeap(lengthBytes).fill((byte) value);
  }

  static boolean holds(ExtentStore store, long pid, long offset, long lengthBytes, int value)
      throws IOException {
    var found = filled(lengthBytes, ~value);
    store.read(pid, offset, found);
    return found.mismatch(filled(lengthBytes, value)) < 0;
  }
}
