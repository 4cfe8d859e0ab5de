package io.lumeo.cluster.node;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;

/// What is closed together, in the opposite order of its start. For use by one thread at a time.
final class Parts implements Closeable {
  private final String whole;
  private final Deque<AutoCloseable> parts = new ArrayDeque<>();

  /// @param whole what they are parts of, for messages
  Parts(String whole) {
    this.whole = whole;
  }

  <T extends AutoCloseable> T own(T part) {
    parts.push(part);
    return part;
  }

  /// Every part is closed, even if one before it fails.
  @Override
  public void close() throws IOException {
    var failures = new ArrayList<Exception>();
    while (!parts.isEmpty()) {
      try {
        parts.pop().close();
      } catch (Exception e) {
        failures.add(e);
      }
    }
    if (!failures.isEmpty()) {
      var failure =
          new IOException(
              "%s has not stopped cleanly: %s".formatted(whole, failures.getFirst().getMessage()));
      failures.forEach(failure::addSuppressed);
      throw failure;
    }
  }
}
