package io.lumeo.agent.process;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Triggers garbage collection to keep the heap of a long-running process small, until closed.
///
/// Polls and evicted metadata blocks leave mostly garbage, but the JVM prefers growing the heap to
/// collecting. The more is live, the more the heap must grow before a collection pays off.
public final class HeapTrimmer implements AutoCloseable {
  private final LongSupplier heapBytes;
  private final Runnable collector;
  private final CountDownLatch closed = new CountDownLatch(1);
  private long heldBytes;

  /// @param heapBytes what the heap takes of the machine's memory now
  /// @param collector runs a garbage collection
  HeapTrimmer(LongSupplier heapBytes, Runnable collector) {
    this.heapBytes = heapBytes;
    this.collector = collector;
  }

  /// Starts a thread that monitors and trims the heap of this process.
  ///
  /// @param interval the check interval
  public static HeapTrimmer start(Duration interval) {
    var trimmer = new HeapTrimmer(Runtime.getRuntime()::totalMemory, System::gc);
    Thread.ofPlatform().daemon().name("heap").start(() -> trimmer.run(interval));
    return trimmer;
  }

  private void run(Duration interval) {
    try {
      while (!closed.await(interval.toNanos(), TimeUnit.NANOSECONDS)) {
        check();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  void check() {
    if (heapBytes.getAsLong() > heldBytes + heldBytes / 8) {
      collector.run();
      heldBytes = heapBytes.getAsLong();
    }
  }

  @Override
  public void close() {
    closed.countDown();
  }
}
