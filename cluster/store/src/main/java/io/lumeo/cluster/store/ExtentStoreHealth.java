package io.lumeo.cluster.store;

import io.lumeo.block.StorageException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Tracks whether a store is serving. The store stops after a failure that may have left a partial
/// change: nothing more is logged, and reopening it recovers the last flush. Thread-safe.
final class ExtentStoreHealth {
  private final String name;
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private volatile boolean closed;

  ExtentStoreHealth(String name) {
    this.name = name;
  }

  void requireServing() throws StorageException.Unavailable {
    var cause = failure.get();
    if (cause != null) {
      throw stoppedError(cause);
    }
    if (closed) {
      throw new StorageException.Unavailable(
          "the store %s is closed; open it again".formatted(name));
    }
  }

  boolean isServing() {
    return !closed && failure.get() == null;
  }

  /// Stops the store and returns an exception that names the first failure.
  StorageException.Unavailable fail(Throwable cause) {
    var first = failure.compareAndExchange(null, cause);
    return stoppedError(first == null ? cause : first);
  }

  void close() {
    closed = true;
  }

  private StorageException.Unavailable stoppedError(Throwable cause) {
    return new StorageException.Unavailable(
        "the store %s has stopped (%s); check its disk and open the store again"
            .formatted(name, cause.getMessage()),
        cause);
  }
}
