package io.lumeo.http;

import io.helidon.webserver.CloseConnectionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// The platform threads on which one server handles its requests.
///
/// Helidon gives each connection a virtual thread. File I/O on it would block one of the few
/// carrier threads, so a mount that hangs would stop every connection of the process. An idle
/// connection needs no platform thread. Thread-safe.
final class HttpHandlerThreads implements AutoCloseable {
  private static final int IDLE_SECONDS = 10;

  /// How many connections may keep a thread while they are idle.
  static final int MAX_DEDICATED = 64;

  private final ThreadPoolExecutor threads;
  private final Semaphore dedicated = new Semaphore(MAX_DEDICATED);

  HttpHandlerThreads(int maxThreads) {
    threads =
        new ThreadPoolExecutor(
            0,
            maxThreads,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            Thread.ofPlatform().daemon().name("http-", 1).factory());
  }

  /// Serves a connection until it ends. The first few connections get a platform thread for that
  /// time, which saves three thread switches for each request.
  void runConnection(Runnable connection) {
    if (dedicated.tryAcquire()) {
      try {
        if (tryRun(connection)) {
          return;
        }
      } finally {
        dedicated.release();
      }
    }
    connection.run();
  }

  /// Runs `exchange` on a platform thread and waits for it. An interrupt is passed on to it.
  ///
  /// @return false if all threads are busy, so that it did not run
  boolean tryRun(Runnable exchange) {
    if (!Thread.currentThread().isVirtual()) {
      exchange.run();
      return true;
    }
    var task = new FutureTask<>(exchange, true);
    try {
      threads.execute(task);
      return task.get();
    } catch (RejectedExecutionException _) {
      return false;
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException failure
          ? failure
          : new IllegalStateException("a request handler failed", e);
    } catch (InterruptedException e) {
      task.cancel(true);
      Thread.currentThread().interrupt();
      throw new CloseConnectionException("the server is stopping", e);
    }
  }

  /// Interrupts the handlers, without waiting for one that hangs.
  @Override
  public void close() {
    threads.shutdownNow();
  }
}
