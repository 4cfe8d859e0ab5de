package io.lumeo.block.stats;

import io.lumeo.block.aio.IoCompletion;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/// Counts the requests of one volume or disk, with a latency histogram for each [IoOperation].
///
/// Its size is constant, about 2 KiB. Recording a request reads the clock once and takes no lock.
/// Thread-safe.
public final class IoRecorder {
  private static final long[] BOUNDS_NANOS =
      OperationCounters.BUCKET_BOUNDS_MICROS.stream().mapToLong(micros -> micros * 1000).toArray();

  private final LongSupplier clock;
  private final long createdNanos;
  private final Histogram reads = new Histogram();
  private final Histogram writes = new Histogram();
  private final Histogram flushes = new Histogram();
  private final LongAdder throttledNanos = new LongAdder();

  /// When each request in flight began.
  private final Map<Object, Long> pending = new ConcurrentHashMap<>();

  /// A blocking request.
  @FunctionalInterface
  public interface Request {
    /// Performs the request.
    void run() throws IOException;
  }

  /// Creates a recorder whose times are those of [System#nanoTime].
  public IoRecorder() {
    this(System::nanoTime);
  }

  IoRecorder(LongSupplier clock) {
    this.clock = clock;
    this.createdNanos = clock.getAsLong();
  }

  /// Performs a request and records it. A failed request counts with its latency, but no bytes.
  public void measure(IoOperation operation, long bytes, Request request) throws IOException {
    long startNanos = clock.getAsLong();
    long doneBytes = 0;
    markPending(Thread.currentThread(), startNanos);
    try {
      request.run();
      doneBytes = bytes;
    } finally {
      clearPending(Thread.currentThread());
      record(operation, doneBytes, startNanos);
    }
  }

  /// Records a request that has just completed.
  public void record(IoOperation operation, long bytes, long startNanos) {
    var histogram =
        switch (operation) {
          case READ -> reads;
          case WRITE -> writes;
          case FLUSH -> flushes;
        };
    histogram.add(bytes, Math.max(0, clock.getAsLong() - startNanos));
  }

  /// Notes that a request, which is compared with `equals`, has been in flight since this time.
  public void markPending(Object request, long startNanos) {
    pending.put(request, startNanos);
  }

  /// Notes that a request has ended.
  public void clearPending(Object request) {
    pending.remove(request);
  }

  /// Notes the start of an asynchronous request, and returns the completion that records it unless
  /// it is declined.
  public IoCompletion begin(IoOperation operation, long bytes, IoCompletion done) {
    long startNanos = clock.getAsLong();
    var request = new Object();
    markPending(request, startNanos);
    return result -> {
      clearPending(request);
      if (!result.isDeclined()) {
        record(operation, result.isDone() ? bytes : 0, startNanos);
      }
      done.complete(result);
    };
  }

  /// Records a wait for an I/O limit.
  public void recordThrottled(long nanos) {
    throttledNanos.add(nanos);
  }

  /// Returns the counters. None of them is lower than in an earlier result.
  public IoCounters counters() {
    long now = clock.getAsLong();
    var oldest = pending.values().stream().mapToLong(since -> Math.max(0, now - since)).max();
    return new IoCounters(
        reads.counters(),
        writes.counters(),
        flushes.counters(),
        throttledNanos.sum() / 1000,
        oldest.isPresent(),
        oldest.orElse(0) / 1000,
        (now - createdNanos) / 1000);
  }

  private static final class Histogram {
    private final LongAdder[] buckets =
        Stream.generate(LongAdder::new).limit(BOUNDS_NANOS.length + 1L).toArray(LongAdder[]::new);
    private final LongAdder bytes = new LongAdder();

    /// May wrap, which readers take for a reset: after 584 years of summed latency.
    private final LongAdder nanos = new LongAdder();

    /// Searches from the first bucket, so that the fastest requests pay the least.
    void add(long requestBytes, long latencyNanos) {
      int bucket = 0;
      while (bucket < BOUNDS_NANOS.length && latencyNanos > BOUNDS_NANOS[bucket]) {
        bucket++;
      }
      buckets[bucket].increment();
      bytes.add(requestBytes);
      nanos.add(latencyNanos);
    }

    OperationCounters counters() {
      var counts = Arrays.stream(buckets).map(LongAdder::sum).toList();
      return new OperationCounters(
          counts.stream().mapToLong(Long::longValue).sum(),
          bytes.sum(),
          Long.divideUnsigned(nanos.sum(), 1000),
          counts);
    }
  }
}
