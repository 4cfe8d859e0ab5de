package io.lumeo.cluster.store;

import java.io.IOException;
import java.util.concurrent.Executor;

/// Flushes streamed data in the background, so that the final flush is short. Thread-safe.
final class BackgroundFlusher {
  private static final long STEP_BYTES = 16L << 20;

  private final ExtentStoreFile file;
  private final Executor background;
  private final ExtentStoreHealth health;
  private long unflushedBytes;
  private boolean running;

  BackgroundFlusher(ExtentStoreFile file, Executor background, ExtentStoreHealth health) {
    this.file = file;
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
    file.flush();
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
