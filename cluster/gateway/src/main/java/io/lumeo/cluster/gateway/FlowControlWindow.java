package io.lumeo.cluster.gateway;

import java.util.ArrayDeque;
import java.util.Queue;

/// Limits the bytes of in-flight requests. Other requests wait in order, and their timeouts do not
/// start.
///
/// Without it, a deep queue on a slow link makes every request time out, and retries then saturate
/// the link with abandoned requests.
final class FlowControlWindow {
  private final long sizeBytes;
  private final Queue<Runnable> waiting = new ArrayDeque<>();
  private long inFlightBytes;

  FlowControlWindow(long sizeBytes) {
    this.sizeBytes = sizeBytes;
  }

  boolean isFull() {
    return inFlightBytes >= sizeBytes;
  }

  /// Runs `send` as soon as the window has capacity, possibly now. It must call [#acquire] for any
  /// bytes that it sends.
  void whenOpen(Runnable send) {
    if (isFull()) {
      waiting.add(send);
    } else {
      send.run();
    }
  }

  void acquire(long bytes) {
    inFlightBytes += bytes;
  }

  void release(long bytes) {
    inFlightBytes -= bytes;
    while (!isFull() && !waiting.isEmpty()) {
      waiting.remove().run();
    }
  }
}
