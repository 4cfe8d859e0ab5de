package io.lumeo.cluster.node;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;

/// Closes a group of resources in reverse order of registration. Not thread-safe.
final class Parts implements Closeable {
  private final String whole;
  private final Deque<AutoCloseable> parts = new ArrayDeque<>();

  /// @param whole the owner's name, for error messages
  Parts(String whole) {
    this.whole = whole;
  }

  <T extends AutoCloseable> T own(T part) {
    parts.push(part);
    return part;
  }

  /// Closes all resources, even if one fails.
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
              "%s did not stop cleanly: %s".formatted(whole, failures.getFirst().getMessage()));
      failures.forEach(failure::addSuppressed);
      throw failure;
    }
  }
}
