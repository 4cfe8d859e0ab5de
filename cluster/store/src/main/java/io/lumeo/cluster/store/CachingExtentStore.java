package io.lumeo.cluster.store;

import io.lumeo.cluster.protocol.ExtentGeometry;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;

/// An extent store with a bounded cache of verified pages for small reads. Reads of a block or more
/// bypass the cache, so streams do not evict it, and scrubs and repairs read the disk.
///
/// A read that races with a change to its extent may return old bytes and is not cached.
/// Thread-safe.
public final class CachingExtentStore implements ExtentStore {
  /// The minimum cache size.
  public static final long MIN_BYTES = PageCache.PAGE_BYTES;

  /// The numbers of small reads served from the cache and from the store.
  public record CacheStats(long hits, long misses) {}

  /// The calls in progress on one extent.
  private static final class ExtentActivity {
    int calls;
    int changing;
    long changesBegun;
  }

  private final ExtentStore store;
  private final ExtentGeometry geometry;

  // Guarded by this.
  private final PageCache pages;
  private final Map<Long, ExtentActivity> active = new HashMap<>();
  private long hits;
  private long misses;
  private boolean closed;

  /// Allocates the cache immediately and takes ownership of `store`.
  ///
  /// @param cacheBytes at least [#MIN_BYTES]
  public CachingExtentStore(ExtentStore store, ExtentGeometry geometry, long cacheBytes) {
    this.store = store;
    this.geometry = geometry;
    this.pages = new PageCache(Math.toIntExact(cacheBytes / PageCache.PAGE_BYTES));
  }

  public synchronized CacheStats counts() {
    return new CacheStats(hits, misses);
  }

  @Override
  public void read(long pid, long offset, MemorySegment target) throws IOException {
    if (!isCacheable(offset, target)) {
      store.read(pid, offset, target);
    } else if (!tryRead(pid, offset, target)) {
      readAndCache(pid, offset, target);
    }
  }

  /// Reads a range from the cache. Succeeds only on a cache hit, so that a miss goes through
  /// [#read] and fills the cache.
  @Override
  public synchronized boolean tryRead(long pid, long offset, MemorySegment target) {
    boolean hit = isCacheable(offset, target) && pages.get(pid, offset, target);
    hits += hit ? 1 : 0;
    return hit;
  }

  @Override
  public void write(long pid, long offset, MemorySegment source) throws IOException {
    change(pid, offset, source.byteSize(), () -> store.write(pid, offset, source));
  }

  @Override
  public void zero(long pid, long offset, long lengthBytes, boolean punch) throws IOException {
    change(pid, offset, lengthBytes, () -> store.zero(pid, offset, lengthBytes, punch));
  }

  @Override
  public void delete(long pid) throws IOException {
    change(pid, 0, geometry.extentBytes(), () -> store.delete(pid));
  }

  @Override
  public void create(long pid, long parent, byte[] header) throws IOException {
    store.create(pid, parent, header);
  }

  @Override
  public Map<Long, byte[]> headers() throws IOException {
    return store.headers();
  }

  @Override
  public void setHeader(long pid, byte[] header) throws IOException {
    store.setHeader(pid, header);
  }

  @Override
  public void flush() throws IOException {
    store.flush();
  }

  @Override
  public void checkpoint() throws IOException {
    store.checkpoint();
  }

  @Override
  public BitSet mappedBlocks(long pid) throws IOException {
    return store.mappedBlocks(pid);
  }

  @Override
  public long blocksNeeded(long pid, long offset, long lengthBytes, boolean punch)
      throws IOException {
    return store.blocksNeeded(pid, offset, lengthBytes, punch);
  }

  @Override
  public BitSet unsharedBlocks(long pid, long other) throws IOException {
    return store.unsharedBlocks(pid, other);
  }

  @Override
  public long capacityBytes() {
    return store.capacityBytes();
  }

  @Override
  public long usableCapacityBytes() {
    return store.usableCapacityBytes();
  }

  @Override
  public long usedBytes() {
    return store.usedBytes();
  }

  @Override
  public long snapshotTicksLeft() {
    return store.snapshotTicksLeft();
  }

  @Override
  public void close() throws IOException {
    synchronized (this) {
      if (!closed) {
        closed = true;
        pages.close();
      }
    }
    store.close();
  }

  private boolean isCacheable(long offset, MemorySegment target) {
    return offset >= 0 && target.byteSize() > 0 && target.byteSize() < geometry.blockBytes();
  }

  private void readAndCache(long pid, long offset, MemorySegment target) throws IOException {
    ExtentActivity extent;
    long changesEnded;
    synchronized (this) {
      extent = enter(pid);
      changesEnded = extent.changesBegun - extent.changing;
      misses++;
    }
    try {
      store.read(pid, offset, target);
      synchronized (this) {
        if (extent.changesBegun == changesEnded && !closed) {
          pages.put(pid, offset, target);
        }
      }
    } finally {
      leave(pid, extent);
    }
  }

  private void change(long pid, long offset, long lengthBytes, GroupCommitter.Action change)
      throws IOException {
    ExtentActivity extent;
    synchronized (this) {
      extent = enter(pid);
      extent.changesBegun++;
      extent.changing++;
      pages.invalidate(pid, offset, Math.min(lengthBytes, geometry.extentBytes()));
    }
    try {
      change.run();
    } finally {
      synchronized (this) {
        extent.changing--;
        leave(pid, extent);
      }
    }
  }

  private ExtentActivity enter(long pid) {
    var extent = active.computeIfAbsent(pid, _ -> new ExtentActivity());
    extent.calls++;
    return extent;
  }

  private synchronized void leave(long pid, ExtentActivity extent) {
    if (--extent.calls == 0) {
      active.remove(pid);
    }
  }
}
