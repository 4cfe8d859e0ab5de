package io.lumeo.thin.checksum;

import static io.lumeo.block.PageChecksums.PAGE_BYTES;

import java.io.IOException;
import java.util.BitSet;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/// Some of the pages that follow an offset of the data file.
record PageSet(long offset, BitSet pages) {
  /// An action on the bytes `[begin, end)`.
  @FunctionalInterface
  interface RunAction {
    void apply(long begin, long end) throws IOException;
  }

  /// Selects among the first `count` pages by their index.
  static PageSet of(long offset, int count, IntPredicate isSelected) {
    var pages = new BitSet(count);
    IntStream.range(0, count).filter(isSelected).forEach(pages::set);
    return new PageSet(offset, pages);
  }

  boolean isEmpty() {
    return pages.isEmpty();
  }

  long sizeBytes() {
    return (long) pages.cardinality() * PAGE_BYTES;
  }

  /// The offset of the first page.
  long first() {
    return offsetOf(pages.nextSetBit(0));
  }

  /// Visits the runs of adjacent pages.
  void forEachRun(RunAction action) throws IOException {
    for (int from = pages.nextSetBit(0); from >= 0; ) {
      int to = pages.nextClearBit(from);
      action.apply(offsetOf(from), offsetOf(to));
      from = pages.nextSetBit(to);
    }
  }

  private long offsetOf(int page) {
    return offset + (long) page * PAGE_BYTES;
  }
}
