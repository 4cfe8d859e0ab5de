package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.block.stats.IoCounters;
import io.lumeo.cluster.store.ExtentStore;
import io.lumeo.cluster.store.JournaledExtentStore;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.BitSet;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/// An extent store that increments its [DiskRollbackCounter] on open, on close, and every few
/// seconds while it is being flushed. Thread-safe.
final class RollbackDetectingStore implements ExtentStore {
  static final Duration INTERVAL = Duration.ofSeconds(5);

  private final JournaledExtentStore store;
  private final LongSupplier nanos;
  private final ReentrantLock lock = new ReentrantLock();
  private final AtomicBoolean flushed = new AtomicBoolean(true);

  // Guarded by the lock.
  private final DiskRollbackCounter counter;
  private long lastIncrementNanos;
  private boolean closed;

  /// Closes the store and the counter when it is closed.
  RollbackDetectingStore(
      JournaledExtentStore store, DiskRollbackCounter counter, LongSupplier nanos) {
    this.store = store;
    this.counter = counter;
    this.nanos = nanos;
    lastIncrementNanos = nanos.getAsLong();
    counter.increment();
  }

  /// See [DiskRollbackCounter#isNew].
  boolean isNew() {
    return counter.isNew();
  }

  /// See [DiskRollbackCounter#compare].
  ///
  /// @param counts the masters' counters by disk ID; updated with the new value for this disk
  /// @return false if the disk was rolled back
  boolean compare(Map<Long, Long> counts) throws IOException {
    lock.lock();
    try {
      if (closed) {
        throw new StorageException.Busy("the datanode is stopping");
      }
      var count = counter.compare(counts.getOrDefault(counter.id(), 0L), flushed.getAndSet(false));
      counts.remove(counter.id());
      count.ifPresent(value -> counts.put(counter.id(), value));
      return count.isPresent();
    } finally {
      lock.unlock();
    }
  }

  /// Changes the masters' counters so that a later [#compare] with them rejects this disk.
  void markRolledBack(Map<Long, Long> counts) {
    lock.lock();
    try {
      counts.remove(counter.id());
      counts.put(counter.id(), counter.unreachedValue());
    } finally {
      lock.unlock();
    }
  }

  /// See [JournaledExtentStore#ioCounters].
  Optional<IoCounters> ioCounters() {
    return store.ioCounters();
  }

  /// See [JournaledExtentStore#growTo].
  void growTo(long capacityBytes) throws IOException {
    store.growTo(capacityBytes);
  }

  /// Only one of several concurrent flushes waits for the counter.
  @Override
  public void flush() throws IOException {
    store.flush();
    flushed.set(true);
    if (lock.tryLock()) {
      try {
        long now = nanos.getAsLong();
        if (!closed && now - lastIncrementNanos >= INTERVAL.toNanos()) {
          lastIncrementNanos = now;
          counter.increment();
        }
      } finally {
        lock.unlock();
      }
    }
  }

  @Override
  public void close() throws IOException {
    lock.lock();
    try (counter;
        store) {
      if (!closed) {
        closed = true;
        counter.increment();
      }
    } finally {
      lock.unlock();
    }
  }

  @Override
  public Map<Long, byte[]> headers() throws IOException {
    return store.headers();
  }

  @Override
  public void create(long pid, long parent, byte[] header) throws IOException {
    store.create(pid, parent, header);
  }

  @Override
  public void setHeader(long pid, byte[] header) throws IOException {
    store.setHeader(pid, header);
  }

  @Override
  public void delete(long pid) throws IOException {
    store.delete(pid);
  }

  @Override
  public void read(long pid, long offset, MemorySegment target) throws IOException {
    store.read(pid, offset, target);
  }

  @Override
  public boolean tryRead(long pid, long offset, MemorySegment target) throws IOException {
    return store.tryRead(pid, offset, target);
  }

  @Override
  public void write(long pid, long offset, MemorySegment source) throws IOException {
    store.write(pid, offset, source);
  }

  @Override
  public void zero(long pid, long offset, long lengthBytes, boolean punch) throws IOException {
    store.zero(pid, offset, lengthBytes, punch);
  }

  @Override
  public long blocksNeeded(long pid, long offset, long lengthBytes, boolean punch)
      throws IOException {
    return store.blocksNeeded(pid, offset, lengthBytes, punch);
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
}
