package io.lumeo.cluster.node;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;

/// Closes a group of resources in reverse order of registration. Not thread-safe.
final class Closer implements Closeable {
  private final String ownerName;
  private final Deque<AutoCloseable> parts = new ArrayDeque<>();

  /// @param ownerName the owner's name, for error messages
  Closer(String ownerName) {
    this.ownerName = ownerName;
  }

  <T extends AutoCloseable> T register(T resource) {
    parts.push(resource);
    return resource;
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
              "%s did not stop cleanly: %s".formatted(ownerName, failures.getFirst().getMessage()));
      failures.forEach(failure::addSuppressed);
      throw failure;
    }
  }
}
