package io.lumeo.cluster.store;

import io.lumeo.block.StorageException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Whether a store still serves. After a failure that may have left a change half done it does not:
/// nothing more is logged, and opening it again brings back the last flush. Thread-safe.
final class Health {
  private final String name;
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private volatile boolean closed;

  Health(String name) {
    this.name = name;
  }

  void require() throws StorageException.Failed {
    var cause = failure.get();
    if (cause != null) {
      throw failed(cause);
    }
    if (closed) {
      throw new StorageException.Failed("the store %s is closed; open it again".formatted(name));
    }
  }

  boolean isServing() {
    return !closed && failure.get() == null;
  }

  /// Stops the store. Returns what to throw, which names the first failure.
  StorageException.Failed fail(Throwable cause) {
    var first = failure.compareAndExchange(null, cause);
    return failed(first == null ? cause : first);
  }

  void close() {
    closed = true;
  }

  private StorageException.Failed failed(Throwable cause) {
    return new StorageException.Failed(
        "the store %s has stopped (%s); check its disk and open it again"
            .formatted(name, cause.getMessage()),
        cause);
  }
}
