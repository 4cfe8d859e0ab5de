package io.lumeo.rest;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Ends writes to clients that have stopped reading. A socket has no time limit for writing, so its
/// connection is closed under the writer. Safe for use by several threads.
final class WriteDeadline implements AutoCloseable {
  private final ScheduledThreadPoolExecutor clock;
  private final Duration limit;

  WriteDeadline(Duration limit) {
    this.limit = limit;
    this.clock =
        new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon().name("write-deadline").factory());
    clock.setRemoveOnCancelPolicy(true);
    // Once the server has stopped, no connection is left to close.
    clock.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
  }

  /// Something that is written.
  interface Writing {
    void run() throws IOException;
  }

  /// Runs `writing`, and `hangUp` on another thread if that takes longer than the limit.
  void hold(Writing writing, Runnable hangUp) throws IOException {
    var alarm = clock.schedule(hangUp, limit.toNanos(), TimeUnit.NANOSECONDS);
    try {
      writing.run();
    } finally {
      alarm.cancel(false);
    }
  }

  @Override
  public void close() {
    clock.shutdownNow();
  }
}
