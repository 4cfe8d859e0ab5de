package io.lumeo.pools;

import io.lumeo.block.StorageException;
import io.lumeo.storage.RetryWindow;
import java.io.IOException;
import java.time.Duration;

/// A turn at the files of a pool that nobody serves. Each command opens them for itself, and the
/// agent does at each of its polls: that is over in a moment, and who comes meanwhile need not fail
/// for it. Who keeps a pool longer, as a server does, is named to whoever waited in vain.
public final class Turn {
  private static final Duration PATIENCE = Duration.ofSeconds(10);
  private static final Duration PAUSE = Duration.ofMillis(20);

  private Turn() {}

  /// A way to open a pool, which may be tried again.
  @FunctionalInterface
  public interface Opening<T> {
    T open() throws IOException;
  }

  /// Opens a pool as soon as nobody else has it.
  ///
  /// @throws StorageException.Busy if another still has it after ten seconds
  public static <T> T await(Opening<T> opening) throws IOException {
    var waiting = new RetryWindow(PATIENCE, PAUSE);
    while (true) {
      try {
        return opening.open();
      } catch (StorageException.Busy busy) {
        if (!waiting.goesOn()) {
          throw busy;
        }
      }
    }
  }
}
