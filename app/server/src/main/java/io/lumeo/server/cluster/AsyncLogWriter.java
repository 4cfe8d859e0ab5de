package io.lumeo.server.cluster;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/// Writes log records on its own thread, so that a stalled disk or pipe cannot block the event loop
/// or volume I/O. Thread-safe.
///
/// Unlike with Logback's `AsyncAppender`, the caller waits briefly while the destination keeps up,
/// so that a crash loses nothing, and a full queue drops the oldest records and reports that.
public final class AsyncLogWriter implements AutoCloseable {
  static final int MAX_QUEUED_RECORDS = 8192;

  private static final long WRITE_TIMEOUT_MILLIS = 20;

  private final Consumer<String> destination;
  private final LongFunction<String> dropNotice;
  private final Duration closeTimeout;
  private final AtomicLong dropped = new AtomicLong();
  private final ThreadPoolExecutor executor;

  /// The last write that nobody waited for to the end.
  private volatile Future<?> backlog = CompletableFuture.completedFuture(true);

  /// Creates a writer.
  ///
  /// @param dropNotice returns the record that replaces a number of dropped ones
  public AsyncLogWriter(
      Consumer<String> destination, LongFunction<String> dropNotice, Duration closeTimeout) {
    this.destination = destination;
    this.dropNotice = dropNotice;
    this.closeTimeout = closeTimeout;
    executor =
        new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(MAX_QUEUED_RECORDS),
            Thread.ofPlatform().daemon().name("log-writer").factory(),
            this::dropOldest);
  }

  /// Queues a record, and waits at most 20 ms for it to be written.
  public void write(String record) {
    var written =
        executor.submit(() -> {
          long count = dropped.getAndSet(0);
          destination.accept(count == 0 ? record : dropNotice.apply(count) + record);
        });
    if (!backlog.isDone() || !awaitBriefly(written)) {
      backlog = written;
    }
  }

  /// Waits without a timeout until the destination has caught up.
  public void awaitBacklog() throws InterruptedException {
    while (!backlog.isDone() && !executor.isShutdown()) {
      if (!awaitBriefly(backlog) && Thread.interrupted()) {
        throw new InterruptedException();
      }
    }
  }

  /// Writes the queued records, unless the destination stays stalled.
  @Override
  public void close() {
    executor.shutdown();
    boolean interrupted = Thread.interrupted();
    try {
      var _ = executor.awaitTermination(closeTimeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException _) {
      interrupted = true;
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private static boolean awaitBriefly(Future<?> written) {
    try {
      written.get(WRITE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
      return true;
    } catch (ExecutionException e) {
      throw new IllegalStateException("cannot write the log", e);
    } catch (TimeoutException _) {
      return false;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private void dropOldest(Runnable write, ThreadPoolExecutor full) {
    while (!full.isShutdown() && !full.getQueue().offer(write)) {
      if (full.getQueue().poll() != null) {
        dropped.incrementAndGet();
      }
    }
  }
}
