package io.lumeo.block.aio;

import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.IntFunction;

/// A pool of native buffers with a limit on idle memory. Sizes are powers of two from 4 KiB, plus
/// [#MARGIN_BYTES] for a reply header before the payload. Thread-safe.
///
/// Allocating native memory zeroes it, which for a large request costs as much as the request
/// itself. Buffers are reused in LIFO order, because the last one is still in the CPU cache. Above
/// the limit, the size that was requested least recently is freed first, so that the buffers of a
/// past workload do not keep out those of the present one.
public final class NativeBufferPool {
  public static final int MARGIN_BYTES = 4096;

  private static final int MIN_SHIFT = 12;

  private final ConcurrentLinkedDeque<NativeBuffer>[] idle = newClasses();

  /// For each size, the [#overflows] at its last request.
  private final AtomicLongArray lastRequested = new AtomicLongArray(idle.length);

  /// How often a released buffer did not fit. It serves as a clock that requests only read.
  private final AtomicLong overflows = new AtomicLong();

  private final AtomicLong idleBytes = new AtomicLong();
  private final AtomicLong heldBytes = new AtomicLong();
  private final long maxIdleBytes;
  private final IntFunction<NativeBuffer> allocator;

  /// @param allocator allocates a buffer of the given size, or throws
  public NativeBufferPool(long maxIdleBytes, IntFunction<NativeBuffer> allocator) {
    this.maxIdleBytes = maxIdleBytes;
    this.allocator = allocator;
  }

  /// Returns the actual size of a buffer that holds at least `lengthBytes`.
  public static int sizeBytes(int lengthBytes) {
    return (1 << (MIN_SHIFT + sizeClass(lengthBytes))) + MARGIN_BYTES;
  }

  /// Returns a buffer of at least `lengthBytes` with undefined content.
  ///
  /// @throws OutOfMemoryError if allocation fails; the counters are then unchanged
  public NativeBuffer acquire(int lengthBytes) {
    int sizeClass = sizeClass(lengthBytes);
    lastRequested.setPlain(sizeClass, overflows.get());
    var buffer = idle[sizeClass].pollFirst();
    if (buffer == null) {
      buffer = allocator.apply(sizeBytes(lengthBytes));
    } else {
      idleBytes.addAndGet(-buffer.sizeBytes());
    }
    heldBytes.addAndGet(buffer.sizeBytes());
    return buffer;
  }

  /// Returns a buffer to the pool. It must not be used afterwards.
  public void release(NativeBuffer buffer) {
    heldBytes.addAndGet(-buffer.sizeBytes());
    int sizeClass = sizeClass(buffer.sizeBytes());
    while (idleBytes.addAndGet(buffer.sizeBytes()) > maxIdleBytes) {
      idleBytes.addAndGet(-buffer.sizeBytes());
      if (!evictOlderThan(sizeClass)) {
        buffer.discard();
        return;
      }
    }
    idle[sizeClass].addFirst(buffer);
  }

  /// Frees an idle buffer whose size was last requested before that of `wanted`, if there is one.
  private boolean evictOlderThan(int wanted) {
    overflows.incrementAndGet();
    int oldest = wanted;
    for (int i = 0; i < idle.length; i++) {
      if (!idle[i].isEmpty() && lastRequested.get(i) < lastRequested.get(oldest)) {
        oldest = i;
      }
    }
    var buffer = oldest == wanted ? null : idle[oldest].pollLast();
    if (buffer != null) {
      idleBytes.addAndGet(-buffer.sizeBytes());
      buffer.discard();
    }
    return buffer != null;
  }

  /// The total size of idle buffers.
  public long idleBytes() {
    return idleBytes.get();
  }

  /// The total size of buffers in use.
  public long heldBytes() {
    return heldBytes.get();
  }

  private static int sizeClass(int lengthBytes) {
    int shift = Integer.SIZE - Integer.numberOfLeadingZeros(lengthBytes - MARGIN_BYTES - 1);
    return lengthBytes <= MARGIN_BYTES ? 0 : Math.max(0, shift - MIN_SHIFT);
  }

  @SuppressWarnings({"unchecked", "rawtypes"})
  private static ConcurrentLinkedDeque<NativeBuffer>[] newClasses() {
    var classes = new ConcurrentLinkedDeque[Integer.SIZE - MIN_SHIFT];
    for (int i = 0; i < classes.length; i++) {
      classes[i] = new ConcurrentLinkedDeque<NativeBuffer>();
    }
    return classes;
  }
}
