package io.lumeo.rest;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Times out writes to clients that stopped reading, and bodies that trickle in. A socket has no
/// time limit for either, so the connection is closed. Safe for use by several threads.
final class TransferDeadline implements AutoCloseable {
  private final ScheduledThreadPoolExecutor clock;
  private final Duration limit;

  TransferDeadline(Duration limit) {
    this.limit = limit;
    this.clock =
        new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon().name("transfer-deadline").factory());
    clock.setRemoveOnCancelPolicy(true);
    // Once the server has stopped, no connection is left to close.
    clock.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
  }

  /// Something that is read or written.
  interface Transfer {
    void run() throws IOException;
  }

  /// Runs `transfer`, and `hangUp` on another thread if that takes longer than the limit.
  void hold(Transfer transfer, Runnable hangUp) throws IOException {
    var alarm = clock.schedule(hangUp, limit.toNanos(), TimeUnit.NANOSECONDS);
    try {
      transfer.run();
    } finally {
      alarm.cancel(false);
    }
  }

  @Override
  public void close() {
    clock.shutdownNow();
  }
}
