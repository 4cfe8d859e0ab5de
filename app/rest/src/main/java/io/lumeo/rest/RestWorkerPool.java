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

/// The threads that compute responses, so that a request can be answered at its deadline although
/// its work hangs. The pool is unbounded, so callers must limit concurrency. Thread-safe.
public final class RestWorkerPool {
  private static final ExecutorService THREADS =
      Executors.newCachedThreadPool(Thread.ofPlatform().daemon().name("rest-worker-", 1).factory());

  private RestWorkerPool() {}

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
