package io.lumeo.pools;

import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.common.RetryWindow;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/// Waits for the lock of an unserved pool. Commands and the agent's polls hold it only briefly, so
/// others wait instead of failing. On a timeout the error names the holder, such as a server.
public final class PoolLockWaiter {
  private static final System.Logger LOG = System.getLogger(PoolLockWaiter.class.getName());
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

  /// Opens a pool for a server. It [asks][PoolHandoverRequest] the holder to release the pool, and
  /// waits as long as one that cannot, such as a repair, is running.
  ///
  /// @param isServed whether the holder is another server
  /// @throws StorageException.Busy if another server or the kernel uses the pool, or on an
  ///   interrupt
  public static <T> T takeOver(PoolFiles files, BooleanSupplier isServed, PoolOpener<T> opener)
      throws IOException {
    try (var request = new PoolHandoverRequest(files)) {
      while (true) {
        try {
          return await(() -> {
            try {
              return opener.open();
            } catch (StorageException.Busy busy) {
              request.post();
              throw busy;
            }
          });
        } catch (StorageException.Busy busy) {
          if (Thread.currentThread().isInterrupted() || isServed.getAsBoolean()) {
            throw busy;
          }
          if (!FileDevice.isLocked(files.metadata())) {
            return opener.open();
          }
          LOG.log(
              System.Logger.Level.WARNING,
              "no volume is served until the pool is released: {0}",
              busy.getMessage());
        }
      }
    }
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
