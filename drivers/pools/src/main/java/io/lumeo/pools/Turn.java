package io.lumeo.pools;

import io.lumeo.block.StorageException;
import io.lumeo.common.RetryWindow;
import java.io.IOException;
import java.time.Duration;

/// Waits for the lock of an unserved pool. Commands and the agent's polls hold it only briefly, so
/// others wait instead of failing. On a timeout the error names the holder, such as a server.
public final class Turn {
  private static final Duration PATIENCE = Duration.ofSeconds(10);
  private static final Duration PAUSE = Duration.ofMillis(20);

  private Turn() {}

  /// A retryable operation that opens a pool.
  @FunctionalInterface
  public interface Opening<T> {
    /// Opens the pool.
    ///
    /// @throws StorageException.Busy if it is locked
    T open() throws IOException;
  }

  /// Opens a pool as soon as its lock is free.
  ///
  /// @throws StorageException.Busy if it is still locked after ten seconds
  public static <T> T await(Opening<T> opening) throws IOException {
    var waiting = new RetryWindow(PATIENCE, PAUSE);
    while (true) {
      try {
        return opening.open();
      } catch (StorageException.Busy busy) {
        if (!waiting.awaitNextAttempt()) {
          throw busy;
        }
      }
    }
  }
}
