package io.lumeo.cluster.gateway;

import java.util.ArrayDeque;
import java.util.Queue;

/// A flow-control window: bounds the bytes of the requests that are under way. The others wait in
/// their order, and no timeout runs for them.
///
/// Without it, a deep queue on a slow link makes every request time out, and the repeats then keep
/// the link full with what nobody waits for.
final class Window {
  private final long sizeBytes;
  private final Queue<Runnable> waiting = new ArrayDeque<>();
  private long takenBytes;

  Window(long sizeBytes) {
    this.sizeBytes = sizeBytes;
  }

  boolean isFull() {
    return takenBytes >= sizeBytes;
  }

  /// Runs `send` as soon as there is room, which may be now. It [takes][#take] what it sends, and
  /// may have nothing to send by then.
  void whenOpen(Runnable send) {
    if (isFull()) {
      waiting.add(send);
    } else {
      send.run();
    }
  }

  void take(long bytes) {
    takenBytes += bytes;
  }

  void release(long bytes) {
    takenBytes -= bytes;
    while (!isFull() && !waiting.isEmpty()) {
      waiting.remove().run();
    }
  }
}
