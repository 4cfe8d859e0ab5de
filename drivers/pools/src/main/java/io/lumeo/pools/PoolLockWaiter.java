package io.lumeo.pools;

import io.lumeo.block.StorageException;
import io.lumeo.common.RetryWindow;
import java.io.IOException;
import java.time.Duration;

/// Waits for the lock of an unserved pool. Commands and the agent's polls hold it only briefly, so
/// others wait instead of failing. On a timeout the error names the holder, such as a server.
public final class PoolLockWaiter {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(20);

  private PoolLockWaiter() {}

  /// A retryable operation that opens a pool.
  @FunctionalInterface
  public interface PoolOpener<T> {
    /// Opens the pool.
    ///
    /// @throws StorageException.Busy if it is locked
    T open() throws IOException;
  }

  /// Opens a pool as soon as its lock is free.
  ///
  /// @throws StorageException.Busy if it is still locked after ten seconds
  public static <T> T await(PoolOpener<T> opener) throws IOException {
    var waiting = new RetryWindow(TIMEOUT, RETRY_INTERVAL);
    while (true) {
      try {
        return opener.open();
      } catch (StorageException.Busy busy) {
        if (!waiting.awaitNextAttempt()) {
          throw busy;
        }
      }
    }
  }
}
