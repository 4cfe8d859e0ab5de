package io.lumeo.nbd.server;

import io.lumeo.block.aio.IoLoopGroup;
import io.lumeo.block.aio.NativeBuffer;
import io.lumeo.block.aio.NativeBufferPool;
import io.lumeo.nbd.NbdLimits;
import java.time.Duration;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;

/// The buffers, budgets and threads that an NBD server's connections share.
///
/// **Memory** is bounded by three totals: the buffers of in-flight requests (`budget`), a receive
/// buffer and a streamed request for each connection that is held up, and idle pooled buffers. Each
/// buffer counts at its full size.
///
/// @param budget for the buffers of in-flight requests
/// @param payloads the part of the budget for write payloads, which may wait indefinitely; the rest
///   suffices for the largest reply
/// @param threads run the handshakes and the loops
/// @param workers the threads that perform blocking device I/O
record NbdServerContext(
    NbdLimits limits,
    NativeBufferPool pool,
    RequestMemoryBudget budget,
    RequestMemoryBudget payloads,
    ElasticThreadPool threads,
    IoLoopGroup loops,
    ElasticThreadPool workers,
    IoThrottle throttle,
    ConnectionWatchdog watchdog)
    implements AutoCloseable {
  private static final long IDLE_BUFFER_BYTES = 48L << 20;

  /// Each loop takes 512 of the 65,536 requests that `fs.aio-max-nr` allows by default.
  private static final int MAX_LOOPS = 8;

  private static final int WORKERS = 512;
  private static final Duration MAX_CHECK_INTERVAL = Duration.ofSeconds(1);

  static ElasticThreadPool unlimitedThreads() {
    return new ElasticThreadPool("nbd", Integer.MAX_VALUE);
  }

  /// @param allocator allocates a buffer of the given size, or throws
  static NbdServerContext create(
      NbdLimits limits,
      IntFunction<NativeBuffer> allocator,
      ElasticThreadPool threads,
      LongSupplier clock) {
    long budget = Math.max(limits.bytes(), largestBuffer(limits));
    var workers = new ElasticThreadPool("nbd-worker", WORKERS);
    Runnable stopThreads =
        () -> {
          threads.close();
          workers.close();
        };
    int loops = Math.min(Runtime.getRuntime().availableProcessors(), MAX_LOOPS);
    return new NbdServerContext(
        limits,
        new NativeBufferPool(IDLE_BUFFER_BYTES, allocator),
        new RequestMemoryBudget(budget),
        new RequestMemoryBudget(budget - largestBuffer(limits)),
        threads,
        new IoLoopGroup(loops, threads::execute, stopThreads),
        workers,
        new IoThrottle(clock),
        new ConnectionWatchdog(checkInterval(limits), clock));
  }

  /// Returns the largest buffer of a single request. It must fit every limit, or the request would
  /// wait forever.
  static int largestBuffer(NbdLimits limits) {
    return NativeBufferPool.sizeBytes(limits.payloadBytes() + NativeBufferPool.MARGIN_BYTES);
  }

  /// Timeouts are enforced to within a quarter of the shortest one.
  private static Duration checkInterval(NbdLimits limits) {
    var shortest =
        limits.handshake().compareTo(limits.stall()) < 0 ? limits.handshake() : limits.stall();
    var quarter = shortest.dividedBy(4);
    return quarter.compareTo(MAX_CHECK_INTERVAL) < 0 ? quarter : MAX_CHECK_INTERVAL;
  }

  @Override
  public void close() {
    watchdog.close();
    loops.shutDown();
  }
}
