package io.lumeo.block.aio;

import io.lumeo.block.linux.Epoll;
import java.time.Duration;

/// Waits for events, and polls briefly before it sleeps, as QEMU's loops do: waking a thread can
/// take as long as a request to a fast disk. Polls that find nothing make it back off, so a slow
/// disk or a busy machine pays little. Not thread-safe.
final class AdaptivePoller {
  private static final long POLL_NANOS = Duration.ofNanos(100_000).toNanos();
  private static final int MAX_BACKOFF = 63;

  /// With one processor, the client could not run meanwhile.
  private static final boolean CAN_POLL = Runtime.getRuntime().availableProcessors() > 1;

  private final Epoll epoll;
  private final Epoll.EventVisitor visitor;
  private int backoff;
  private int waitsUntilPoll;

  AdaptivePoller(Epoll epoll, Epoll.EventVisitor visitor) {
    this.epoll = epoll;
    this.visitor = visitor;
  }

  /// See [Epoll#await].
  void await(int timeoutMillis) {
    if (timeoutMillis == 0 || !poll()) {
      epoll.await(timeoutMillis, visitor);
    }
  }

  private boolean poll() {
    if (!CAN_POLL || waitsUntilPoll > 0) {
      waitsUntilPoll--;
      return false;
    }
    for (long start = System.nanoTime(); System.nanoTime() - start < POLL_NANOS; ) {
      if (epoll.await(0, visitor)) {
        backoff /= 2;
        return true;
      }
    }
    waitsUntilPoll = backoff;
    backoff = Math.min(MAX_BACKOFF, 2 * backoff + 1);
    return false;
  }
}
