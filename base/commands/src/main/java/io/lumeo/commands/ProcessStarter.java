package io.lumeo.commands;

import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Starts processes on behalf of virtual threads.
///
/// Starting a process blocks in the kernel until the program is loaded, which would pin one of the
/// few carrier threads. With a hundred hosts queried at once, everything else would starve.
final class ProcessStarter {
  private static final int THREAD_COUNT = 4;
  private static final ThreadPoolExecutor THREADS = threads();

  private ProcessStarter() {}

  private static ThreadPoolExecutor threads() {
    var threads =
        new ThreadPoolExecutor(
            THREAD_COUNT,
            THREAD_COUNT,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name("command starter").factory());
    threads.allowCoreThreadTimeOut(true);
    return threads;
  }

  /// Starts a process. An interrupt is deferred to the caller's wait, so that the process is always
  /// killed.
  static Process start(ProcessBuilder builder) throws IOException {
    if (!Thread.currentThread().isVirtual()) {
      return builder.start();
    }
    var start = new FutureTask<Process>(builder::start);
    THREADS.execute(start);
    var interrupted = false;
    try {
      while (true) {
        try {
          return start.get();
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException problem) {
        throw problem;
      }
      throw new IllegalStateException("a process could not be started", e.getCause());
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
