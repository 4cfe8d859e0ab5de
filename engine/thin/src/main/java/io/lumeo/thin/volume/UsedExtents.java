package io.lumeo.thin.volume;

import io.lumeo.thin.ThinPool;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Finds the used parts of a pool's data device in its space map, at a cost that does not depend on
/// the free space between them.
final class UsedExtents {
  /// A range of the data device.
  record Extent(long offset, long lengthBytes) {
    long end() {
      return offset + lengthBytes;
    }
  }

  private final ThinPool pool;
  private final long begin;
  private final long end;
  private final List<Extent> found = new ArrayList<>();
  private long bytesLeft;

  private UsedExtents(ThinPool pool, long begin, long end, long maxBytes) {
    this.pool = pool;
    this.begin = begin;
    this.end = end;
    this.bytesLeft = maxBytes;
  }

  /// Returns the first `maxBytes` of the used bytes in `[begin, end)`, in ascending order.
  static List<Extent> in(ThinPool pool, long begin, long end, long maxBytes) throws IOException {
    var search = new UsedExtents(pool, begin, end, maxBytes);
    if (begin < end) {
      search.bisect(begin / pool.dataBlockBytes(), Math.ceilDiv(end, pool.dataBlockBytes()));
    }
    return search.found;
  }

  private void bisect(long firstBlock, long endBlock) throws IOException {
    long used = bytesLeft == 0 ? 0 : pool.usedDataBlocks(firstBlock, endBlock);
    if (used == endBlock - firstBlock) {
      add(
          Math.max(begin, firstBlock * pool.dataBlockBytes()),
          Math.min(end, endBlock * pool.dataBlockBytes()));
    } else if (used > 0) {
      long middle = (firstBlock + endBlock) >>> 1;
      bisect(firstBlock, middle);
      bisect(middle, endBlock);
    }
  }

  private void add(long from, long to) {
    long lengthBytes = Math.min(to - from, bytesLeft);
    bytesLeft -= lengthBytes;
    long start =
        !found.isEmpty() && found.getLast().end() == from ? found.removeLast().offset() : from;
    found.add(new Extent(start, from + lengthBytes - start));
  }
}
