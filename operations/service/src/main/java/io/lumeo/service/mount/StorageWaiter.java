package io.lumeo.service.mount;

import io.lumeo.block.StorageException;
import io.lumeo.common.RetryWindow;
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
    /// @throws IOException if this host fails
    T run() throws IOException;
  }

  private StorageWaiter() {}

  /// Returns the first result of a call.
  ///
  /// @param warnings receives one line if it has to wait
  /// @throws IOException if the call fails for another reason, or after the timeout
  public static <T> T await(Duration timeout, Consumer<String> warnings, Call<T> call)
      throws IOException {
    var retries = new RetryWindow(timeout, INTERVAL);
    for (boolean isFirst = true; ; isFirst = false) {
      try {
        return call.run();
      } catch (StorageException.Unavailable | StorageException.TimedOut | ConnectException e) {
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
