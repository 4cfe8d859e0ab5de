package io.lumeo.cluster.store;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;

/// A fixed-size off-heap LRU cache of extent pages. Not thread-safe.
final class PageCache implements AutoCloseable {
  static final int PAGE_BYTES = 4096;

  private record Key(long pid, long page) {}

  private final Arena arena = Arena.ofShared();
  private final MemorySegment memory;
  private final LinkedHashMap<Key, Integer> frames = new LinkedHashMap<>(16, 0.75f, true);
  private final ArrayDeque<Integer> freed = new ArrayDeque<>();
  private int untouched;

  PageCache(int pages) {
    memory = arena.allocate((long) pages * PAGE_BYTES, PAGE_BYTES);
    untouched = pages;
  }

  /// Fills `target` and returns true, if all pages of the range are here.
  boolean get(long pid, long offset, MemorySegment target) {
    for (long done = 0; done < target.byteSize(); ) {
      var frame = frames.get(new Key(pid, (offset + done) / PAGE_BYTES));
      if (frame == null) {
        return false;
      }
      long within = (offset + done) % PAGE_BYTES;
      long count = Math.min(PAGE_BYTES - within, target.byteSize() - done);
      MemorySegment.copy(memory, (long) frame * PAGE_BYTES + within, target, done, count);
      done += count;
    }
    return true;
  }

  /// Caches the pages that lie entirely within a range.
  void put(long pid, long offset, MemorySegment source) {
    long end = (offset + source.byteSize()) / PAGE_BYTES;
    for (long page = Math.ceilDiv(offset, PAGE_BYTES); page < end; page++) {
      var key = new Key(pid, page);
      var known = frames.get(key);
      int frame = known == null ? freeFrame() : known;
      MemorySegment.copy(
          source, page * PAGE_BYTES - offset, memory, (long) frame * PAGE_BYTES, PAGE_BYTES);
      frames.put(key, frame);
    }
  }

  /// Evicts the pages that overlap a range.
  void invalidate(long pid, long offset, long lengthBytes) {
    long end = Math.ceilDiv(offset + lengthBytes, PAGE_BYTES);
    for (long page = offset / PAGE_BYTES; page < end && !frames.isEmpty(); page++) {
      var frame = frames.remove(new Key(pid, page));
      if (frame != null) {
        freed.push(frame);
      }
    }
  }

  @Override
  public void close() {
    frames.clear();
    arena.close();
  }

  private int freeFrame() {
    if (!freed.isEmpty()) {
      return freed.pop();
    }
    return untouched > 0 ? --untouched : frames.pollFirstEntry().getValue();
  }
}
