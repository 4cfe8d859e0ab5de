package io.lumeo.cluster.store;

import java.io.IOException;
import java.util.concurrent.Executor;

/// Flushes streamed data in the background, so that the final flush is short. Thread-safe.
final class BackgroundFlusher {
  private static final long STEP_BYTES = 16L << 20;

  private final GroupCommitter.Action flushFile;
  private final Executor background;
  private final ExtentStoreHealth health;
  private long unflushedBytes;
  private boolean running;

  BackgroundFlusher(
      GroupCommitter.Action flushFile, Executor background, ExtentStoreHealth health) {
    this.flushFile = flushFile;
    this.background = background;
    this.health = health;
  }

  synchronized void onWritten(long lengthBytes) {
    unflushedBytes += lengthBytes;
    if (unflushedBytes >= STEP_BYTES && !running) {
      running = true;
      background.execute(this::flushInBackground);
    }
  }

  void flush() throws IOException {
    synchronized (this) {
      unflushedBytes = 0;
    }
    flushFile.run();
  }

  private void flushInBackground() {
    try {
      flush();
    } catch (IOException | RuntimeException e) {
      var _ = health.fail(e); // reported to the next caller
    }
    synchronized (this) {
      running = false;
    }
  }
}
