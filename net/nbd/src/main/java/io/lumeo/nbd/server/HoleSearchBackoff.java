package io.lumeo.nbd.server;

/// Decides which large reads check for holes first. Unsuccessful searches back off exponentially,
/// so the cost vanishes on fully allocated devices. Thread-safe.
final class HoleSearchBackoff {
  private static final int MAX_BACKOFF = 255;

  private int backoff;
  private int remaining;

  /// Returns whether to search now.
  synchronized boolean isDue() {
    if (remaining == 0) {
      return true;
    }
    remaining--;
    return false;
  }

  synchronized void record(boolean hasFoundHoles) {
    backoff = hasFoundHoles ? 0 : Math.min(MAX_BACKOFF, 2 * backoff + 1);
    remaining = backoff;
  }
}
