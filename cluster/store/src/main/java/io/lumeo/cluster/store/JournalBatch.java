package io.lumeo.cluster.store;

import static io.lumeo.cluster.store.ExtentStoreEncoding.PAGE;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/// The changes between two flushes, buffered in memory until they become one log entry. Threads may
/// read and write concurrently if they access different bytes.
final class JournalBatch {
  /// A new data block that was filled in place, from another block or with zeroes.
  record BlockCopy(long block, long origin) {}

  /// Reads what a page held before this batch.
  @FunctionalInterface
  interface PageReader {
    void read(ExtentStoreFileType part, long offset, MemorySegment target) throws IOException;
  }

  /// The content of a page and its dirty range.
  private static final class Page {
    final ExtentStoreFileType part;
    final long offset;
    final MemorySegment bytes = ExtentStoreEncoding.onHeap(PAGE);
    private long from = PAGE;
    private long to;

    Page(ExtentStoreFileType part, long offset) {
      this.part = part;
      this.offset = offset;
    }

    synchronized void write(long at, MemorySegment source) {
      MemorySegment.copy(source, 0, bytes, at, source.byteSize());
      from = Math.min(from, at);
      to = Math.max(to, at + source.byteSize());
    }

    synchronized void addTo(RedoRecordBuffer records) {
      records.addWrite(part, offset + from, bytes.asSlice(from, to - from));
    }
  }

  private static final Comparator<Page> BY_LOCATION =
      Comparator.<Page>comparingInt(page -> page.part.code).thenComparingLong(page -> page.offset);

  /// Counts from 1 since the store was opened.
  final long number;

  private final ConcurrentHashMap<Long, Page> pages = new ConcurrentHashMap<>();
  private final Queue<BlockCopy> copies = new ConcurrentLinkedQueue<>();
  private final Set<Long> filledInPlace = ConcurrentHashMap.newKeySet();
  private final AtomicLong relocatedBytes = new AtomicLong();
  private volatile boolean bypassed;

  JournalBatch(long number) {
    this.number = number;
  }

  void write(ExtentStoreFileType part, long offset, MemorySegment source, PageReader before)
      throws IOException {
    for (long done = 0; done < source.byteSize(); ) {
      long inPage = (offset + done) % PAGE;
      long start = offset + done - inPage;
      var piece = source.asSlice(done, Math.min(PAGE - inPage, source.byteSize() - done));
      var page = pages.get(key(part, start));
      if (page == null) {
        var created = new Page(part, start);
        if (piece.byteSize() < PAGE) {
          before.read(part, start, created.bytes);
        }
        created.write(inPage, piece);
        page = pages.putIfAbsent(key(part, start), created);
      }
      if (page != null) {
        page.write(inPage, piece);
      }
      done += piece.byteSize();
    }
  }

  /// Copies this batch's changes within a range over `target`.
  void overlay(ExtentStoreFileType part, long offset, MemorySegment target) {
    if (pages.isEmpty()) {
      return;
    }
    for (long done = 0; done < target.byteSize(); ) {
      long inPage = (offset + done) % PAGE;
      long length = Math.min(PAGE - inPage, target.byteSize() - done);
      var page = pages.get(key(part, offset + done));
      if (page != null) {
        MemorySegment.copy(page.bytes, inPage, target, done, length);
      }
      done += length;
    }
  }

  private static long key(ExtentStoreFileType part, long offset) {
    return offset / PAGE * 5 + part.code;
  }

  /// Records a data block that is unreferenced until this batch is durable.
  void markFilledInPlace(long block) {
    filledInPlace.add(block);
  }

  /// Whether a write of whole pages within one data block may bypass the log.
  boolean mayBypass(long block, long offset, long lengthBytes) {
    if (!filledInPlace.contains(block)) {
      return false;
    }
    for (long at = offset; at < offset + lengthBytes; at += PAGE) {
      if (pages.containsKey(key(ExtentStoreFileType.DATA, at))) {
        return false;
      }
    }
    return true;
  }

  /// Whether it holds every page of a range of the data file.
  boolean holdsAll(long offset, long lengthBytes) {
    // Backwards, because the last page is the one that a stream has not reached.
    for (long at = offset + lengthBytes - PAGE; at >= offset; at -= PAGE) {
      if (!pages.containsKey(key(ExtentStoreFileType.DATA, at))) {
        return false;
      }
    }
    return true;
  }

  /// Forgets its writes to a range of the data file that nothing references any more.
  void drop(long offset, long lengthBytes) {
    for (long at = offset; at < offset + lengthBytes; at += PAGE) {
      pages.remove(key(ExtentStoreFileType.DATA, at));
    }
  }

  void addRelocated(long lengthBytes) {
    relocatedBytes.addAndGet(lengthBytes);
  }

  long relocatedBytes() {
    return relocatedBytes.get();
  }

  void addCopy(BlockCopy copy) {
    copies.add(copy);
  }

  /// Records that data bypassed the log and must be durable before this batch is.
  void markBypassed() {
    bypassed = true;
  }

  long bufferedBytes() {
    return (long) pages.size() * PAGE;
  }

  // After the batch is sealed

  boolean isEmpty() {
    return pages.isEmpty();
  }

  boolean hasBypassed() {
    return bypassed;
  }

  List<BlockCopy> copies() {
    return List.copyOf(copies);
  }

  /// The data blocks that its records change.
  Set<Long> changedBlocks(int blockBytes) {
    var blocks = new HashSet<Long>();
    copies.forEach(copy -> blocks.add(copy.block()));
    for (var page : pages.values()) {
      if (page.part == ExtentStoreFileType.DATA) {
        blocks.add(page.offset / blockBytes);
      }
    }
    return blocks;
  }

  void addWritesTo(RedoRecordBuffer records) {
    pages.values().stream().sorted(BY_LOCATION).forEachOrdered(page -> page.addTo(records));
  }
}
