package io.lumeo.nbd.server;

/// Measures how long a connection has been waiting for its client in the middle of a message.
final class StallTimer {
  private volatile long sinceNanos;

  void begin() {
    sinceNanos = System.nanoTime() | 1;
  }

  void end() {
    sinceNanos = 0;
  }

  boolean isRunning() {
    return sinceNanos != 0;
  }

  /// Whether the wait has lasted longer than `limitNanos`.
  boolean exceeds(long limitNanos, long nowNanos) {
    long since = sinceNanos;
    return since != 0 && nowNanos - since > limitNanos;
  }
}
