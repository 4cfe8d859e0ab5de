package io.lumeo.cluster.master.repair;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.TreeMap;

/// A set of extent ids that uses about one bit per id in dense ranges.
final class ExtentIdBitmap {
  private static final int CHUNK_BITS = 4096;

  private final TreeMap<Long, BitSet> chunks = new TreeMap<>();

  void add(long pid) {
    chunks.computeIfAbsent(pid / CHUNK_BITS, _ -> new BitSet()).set(bit(pid));
  }

  void remove(long pid) {
    chunks.computeIfPresent(
        pid / CHUNK_BITS,
        (_, chunk) -> {
          chunk.clear(bit(pid));
          return chunk.isEmpty() ? null : chunk;
        });
  }

  boolean contains(long pid) {
    var chunk = chunks.get(pid / CHUNK_BITS);
    return chunk != null && chunk.get(bit(pid));
  }

  /// Returns up to `limit` ids greater than `pid`, in ascending order.
  List<Long> after(long pid, int limit) {
    var found = new ArrayList<Long>();
    for (var chunk : chunks.tailMap(pid / CHUNK_BITS).entrySet()) {
      long base = chunk.getKey() * CHUNK_BITS;
      var bits = chunk.getValue();
      for (int bit = bits.nextSetBit((int) Math.max(0, pid + 1 - base));
          bit >= 0;
          bit = bits.nextSetBit(bit + 1)) {
        if (found.size() == limit) {
          return found;
        }
        found.add(base + bit);
      }
    }
    return found;
  }

  private static int bit(long pid) {
    return (int) (pid % CHUNK_BITS);
  }
}
