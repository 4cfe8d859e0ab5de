package io.lumeo.rest;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.slf4j.MDC;

/// The platform threads that run request handlers.
///
/// Connections run on virtual threads, which are never preempted: one computation per CPU would
/// stall all other requests and the agent. The pool is unbounded, so callers must limit
/// concurrency. Thread-safe.
public final class RestWorkerPool {
  private static final ExecutorService THREADS =
      Executors.newCachedThreadPool(Thread.ofPlatform().daemon().name("rest-worker-", 1).factory());

  private RestWorkerPool() {}

  /// Runs `work` on a worker and waits for it. An interrupt is passed on to it.
  ///
  /// @throws IOException that `work` threw, or [InterruptedIOException]
  public static <T> T call(Callable<T> work) throws IOException {
    var task = start(work, () -> {});
    try {
      return task.get();
    } catch (ExecutionException e) {
      throw unwrap(e);
    } catch (InterruptedException _) {
      task.cancel(true);
      throw stopping();
    }
  }

  /// Starts `work`.
  ///
  /// @param ended is run when the worker is free again, which may be later than it was cancelled
  static <T> Future<T> start(Callable<T> work, Runnable ended) {
    var task = new FutureTask<>(work);
    var logContext = MDC.getCopyOfContextMap();
    THREADS.execute(() -> {
      try {
        MDC.setContextMap(logContext);
        task.run();
      } finally {
        MDC.clear();
        ended.run();
      }
    });
    return task;
  }

  /// Returns the cause of a failure, or throws it if it is unchecked.
  static IOException unwrap(ExecutionException failure) {
    return switch (failure.getCause()) {
      case IOException e -> e;
      case RuntimeException e -> throw e;
      case null, default -> throw new IllegalStateException("a worker failed", failure);
    };
  }

  /// Creates the exception for an interrupted request and restores the interrupt flag.
  public static InterruptedIOException stopping() {
    Thread.currentThread().interrupt();
    return new InterruptedIOException("the server is stopping");
  }
}
