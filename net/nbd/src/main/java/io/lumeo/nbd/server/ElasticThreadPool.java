package io.lumeo.nbd.server;

import io.lumeo.block.linux.LinuxSyscalls;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// A thread pool that starts threads on demand and stops idle ones.
///
/// It has only platform threads. Virtual threads share their carriers with the rest of the process,
/// which may block them all.
public class ElasticThreadPool implements AutoCloseable {
  private static final long IDLE_SECONDS = 10;

  private final ThreadPoolExecutor platform;

  /// Creates a pool with up to `platformThreads` platform threads named after `name`.
  ElasticThreadPool(String name, int platformThreads) {
    var threads = Thread.ofPlatform().daemon().name(name + "-", 0).factory();
    this.platform =
        new ThreadPoolExecutor(
            0,
            platformThreads,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            work -> threads.newThread(() -> runAsIoFlusher(work)));
  }

  /// @throws RejectedExecutionException if all threads are busy, or the pool is closed
  /// @throws OutOfMemoryError if no thread can be started
  void execute(Runnable work) {
    platform.execute(work);
  }

  /// Lets running tasks finish and stops idle threads.
  @Override
  public void close() {
    platform.shutdown();
  }

  /// The kernel needs these threads to free the dirty pages of mounted volumes. An unprivileged
  /// server cannot tell it so, and relies on its limit of dirty pages for each device.
  private static void runAsIoFlusher(Runnable work) {
    var _ = LinuxSyscalls.setIoFlusher();
    work.run();
  }
}
