package io.lumeo.block.aio;

import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.LinuxAio;
import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The disk requests of one [IoLoop], which it passes to the kernel in batches. Thread-safe, but
/// only one thread at a time may [#reap].
///
/// A request holds its caller's locks, so none may get lost. A call that fails for lack of memory
/// leaves its requests to the next one.
final class KernelQueue {
  static final int SLOTS = 512;

  private static final System.Logger LOG = System.getLogger(KernelQueue.class.getName());

  private final int eventDescriptor;
  private final Executor completions;

  // Guarded by this.
  private final @Nullable Request[] requests = new Request[SLOTS];
  private final int[] freeSlots = IntStream.range(0, SLOTS).toArray();
  private final int[] batch = new int[SLOTS];
  private int freeCount = SLOTS;
  private boolean isUnsupported;

  // Written under this.
  private volatile int batchSize;

  /// Created by the first request, because destroying it takes tens of milliseconds.
  private volatile @Nullable LinuxAio kernel;

  /// @param pages kept reachable while the kernel uses them
  private record Request(MemorySegment pages, LongConsumer done) {}

  /// @param completions must only queue its tasks
  KernelQueue(int eventDescriptor, Executor completions) {
    this.eventDescriptor = eventDescriptor;
    this.completions = completions;
  }

  /// Adds a request to the next batch; see [IoQueue#submit].
  void add(
      IoQueue.Direction direction,
      int descriptor,
      long offset,
      MemorySegment pages,
      LongConsumer done) {
    if (!tryAdd(direction, descriptor, offset, pages, done)) {
      done.accept(-Errno.EAGAIN);
    }
  }

  private synchronized boolean tryAdd(
      IoQueue.Direction direction,
      int descriptor,
      long offset,
      MemorySegment pages,
      LongConsumer done) {
    try {
      var context = open();
      if (context == null || freeCount == 0) {
        return false;
      }
      int slot = freeSlots[freeCount - 1];
      requests[slot] = new Request(pages, done);
      context.prepare(slot, direction == IoQueue.Direction.WRITE, descriptor, offset, pages);
      freeCount--;
      int size = batchSize;
      batch[size] = slot;
      batchSize = size + 1;
      return true;
    } catch (OutOfMemoryError _) {
      return false; // the blocking call needs less
    }
  }

  boolean hasBatch() {
    return batchSize > 0;
  }

  /// Starts the requests that were added. It blocks while the file system does.
  void submitBatch() {
    int[] slots;
    synchronized (this) {
      slots = Arrays.copyOf(batch, batchSize);
      batchSize = 0;
    }
    int done = 0;
    try {
      while (done < slots.length) {
        int result = Objects.requireNonNull(kernel).submit(slots, done);
        if (result < 0) {
          complete(slots[done], result);
        }
        done += Math.max(1, result);
      }
    } finally {
      if (done < slots.length) {
        returnToBatch(slots, done);
      }
    }
  }

  private synchronized void returnToBatch(int[] slots, int first) {
    int size = batchSize;
    System.arraycopy(slots, first, batch, size, slots.length - first);
    batchSize = size + slots.length - first;
  }

  /// Passes the completed requests on, without waiting.
  void reap() {
    var context = kernel;
    if (context != null) {
      context.reap(this::complete);
    }
  }

  void close() {
    var context = kernel;
    if (context != null) {
      context.close();
    }
  }

  private @Nullable LinuxAio open() {
    if (kernel == null && !isUnsupported) {
      kernel = LinuxAio.open(SLOTS, eventDescriptor).orElse(null);
      isUnsupported = kernel == null;
      if (isUnsupported) {
        LOG.log(
            Level.WARNING,
            "asynchronous I/O is unavailable, so I/O is slower; check fs.aio-max-nr");
      }
    }
    return kernel;
  }

  private synchronized void complete(int slot, long result) {
    var request = Objects.requireNonNull(requests[slot]);
    completions.execute(() -> request.done().accept(result));
    requests[slot] = null;
    freeSlots[freeCount++] = slot;
  }
}
