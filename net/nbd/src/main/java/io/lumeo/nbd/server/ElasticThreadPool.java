package io.lumeo.nbd.server;

import io.lumeo.block.linux.LinuxSyscalls;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// A thread pool that starts threads on demand and stops idle ones.
///
/// It uses platform threads first, because a disk read would pin one of the few carriers of virtual
/// threads. Beyond that limit it uses unbounded virtual threads, so requests that wait a long time
/// (for space, for example) never prevent others from starting.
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
            work -> threads.newThread(() -> runAsIoFlusher(work)),
            (work, _) -> startVirtual(work));
  }

  void execute(Runnable work) {
    try {
      platform.execute(work);
    } catch (OutOfMemoryError _) {
      startVirtual(work); // no memory for a native stack; a virtual thread needs none
    }
  }

  /// Lets running tasks finish and stops idle threads. Later tasks run on virtual threads.
  @Override
  public void close() {
    platform.shutdown();
  }

  private static void startVirtual(Runnable work) {
    Thread.ofVirtual().name("nbd-more").start(work);
  }

  /// The kernel needs these threads to free the dirty pages of mounted volumes. An unprivileged
  /// server cannot tell it so, and relies on its limit of dirty pages for each device.
  private static void runAsIoFlusher(Runnable work) {
    var _ = LinuxSyscalls.setIoFlusher();
    work.run();
  }
}
