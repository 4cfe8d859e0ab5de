package io.lumeo.nbd.server;

import io.lumeo.nbd.NbdLimits;
import java.time.Duration;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;

/// The buffers, budgets and threads that an NBD server's connections share.
///
/// **Memory** is bounded by three totals: the buffers of in-flight requests (`budget`), the
/// connections' socket buffers (large ones within `streams`, small ones beyond it), and idle pooled
/// buffers. Each buffer counts at its full size.
///
/// @param budget for the buffers of in-flight requests
/// @param payloads the part of the budget for write payloads, which may wait indefinitely; the rest
///   suffices for the largest reply
/// @param streams for the large socket buffers
/// @param readers the threads that read connections
/// @param workers the threads that perform blocking device I/O
public record NbdServerContext(
    NbdLimits limits,
    NativeBufferPool pool,
    RequestMemoryBudget budget,
    RequestMemoryBudget payloads,
    RequestMemoryBudget streams,
    ElasticThreadPool readers,
    ElasticThreadPool workers,
    IoThrottle throttle,
    ConnectionWatchdog watchdog)
    implements AutoCloseable {
  private static final long IDLE_BUFFER_BYTES = 48L << 20;

  /// The buffer sizes for each direction of a connection. Large buffers batch many requests and
  /// replies per system call; once their budget is used up, further connections get small ones.
  public static final int LARGE_STREAM_BYTES = 512 << 10;

  public static final int SMALL_STREAM_BYTES = 64 << 10;
  public static final long LARGE_STREAMS_BYTES = 64L << 20;
  private static final int WORKERS = 512;
  private static final Duration MAX_IDLE_INTERVAL = Duration.ofSeconds(1);

  /// Returns an unbounded pool of reader threads.
  static ElasticThreadPool unlimitedReaders() {
    return new ElasticThreadPool("nbd-reader", Integer.MAX_VALUE);
  }

  /// @param allocator allocates a buffer of the given size, or throws
  static NbdServerContext create(
      NbdLimits limits,
      IntFunction<NativeBuffer> allocator,
      ElasticThreadPool readers,
      LongSupplier clock) {
    long budget = Math.max(limits.bytes(), largestBuffer(limits));
    return new NbdServerContext(
        limits,
        new NativeBufferPool(IDLE_BUFFER_BYTES, allocator),
        new RequestMemoryBudget(budget),
        new RequestMemoryBudget(budget - largestBuffer(limits)),
        new RequestMemoryBudget(LARGE_STREAMS_BYTES),
        readers,
        new ElasticThreadPool("nbd-worker", WORKERS),
        new IoThrottle(clock),
        new ConnectionWatchdog(idleInterval(limits), clock));
  }

  /// Returns the largest buffer of a single request. It must fit every limit, or the request would
  /// wait forever.
  static int largestBuffer(NbdLimits limits) {
    return NativeBufferPool.sizeBytes(limits.payloadBytes() + NativeBufferPool.MARGIN_BYTES);
  }

  /// Reserves budget for a new connection's two buffers and returns their size. Release it with
  /// [#releaseStreamBudget].
  int acquireStreamBudget() {
    return streams.tryAcquire(2L * NativeBufferPool.sizeBytes(LARGE_STREAM_BYTES))
        ? LARGE_STREAM_BYTES
        : SMALL_STREAM_BYTES;
  }

  void releaseStreamBudget(int bufferBytes) {
    if (bufferBytes == LARGE_STREAM_BYTES) {
      streams.release(2L * NativeBufferPool.sizeBytes(LARGE_STREAM_BYTES));
    }
  }

  /// Timeouts are enforced to within a quarter of the shortest one.
  private static Duration idleInterval(NbdLimits limits) {
    var shortest =
        limits.handshake().compareTo(limits.stall()) < 0 ? limits.handshake() : limits.stall();
    var quarter = shortest.dividedBy(4);
    return quarter.compareTo(MAX_IDLE_INTERVAL) < 0 ? quarter : MAX_IDLE_INTERVAL;
  }

  @Override
  public void close() {
    watchdog.close();
    readers.close();
    workers.close();
  }
}
