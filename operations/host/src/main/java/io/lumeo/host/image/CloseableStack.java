package io.lumeo.host.image;

import java.io.Closeable;
import java.io.IOException;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;

/// Closes resources in the reverse order of their addition, even if one fails. Thread-safe.
final class CloseableStack implements Closeable {
  private final Deque<Closeable> resources = new ConcurrentLinkedDeque<>();

  <T extends Closeable> T add(T resource) {
    resources.push(resource);
    return resource;
  }

  void onClose(Closeable action) {
    resources.push(action);
  }

  @Override
  public void close() throws IOException {
    var next = resources.poll();
    if (next != null) {
      try (var _ = this) {
        next.close();
      }
    }
  }
}
