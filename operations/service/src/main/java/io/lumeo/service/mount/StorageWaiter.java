package io.lumeo.service.mount;

import io.lumeo.block.StorageException;
import io.lumeo.common.RetryWindow;
import io.lumeo.storage.StorageSystemException;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.function.Consumer;

/// Repeats a call while its storage is unreachable, as at boot before its server has started.
public final class StorageWaiter {
  private static final Duration INTERVAL = Duration.ofMillis(500);

  /// A call that can be repeated.
  @FunctionalInterface
  public interface Call<T> {
    /// Makes the call.
    ///
    /// @throws StorageSystemException if the storage system fails
    /// @throws IOException if this host fails
    T run() throws StorageSystemException, IOException;
  }

  private StorageWaiter() {}

  /// Returns the first result of a call.
  ///
  /// @param warnings receives one line if it has to wait
  /// @throws StorageSystemException if the call fails for another reason, or after the timeout
  /// @throws IOException likewise
  public static <T> T await(Duration timeout, Consumer<String> warnings, Call<T> call)
      throws StorageSystemException, IOException {
    var retries = new RetryWindow(timeout, INTERVAL);
    for (boolean isFirst = true; ; isFirst = false) {
      try {
        return call.run();
      } catch (StorageSystemException.Unreachable
          | StorageSystemException.TimedOut
          | StorageException.Failed
          | ConnectException e) {
        if (!retries.awaitNextAttempt()) {
          throw e;
        }
        if (isFirst) {
          warnings.accept("waiting for the storage: " + e.getMessage());
        }
      }
    }
  }
}
