package io.lumeo.nbd.server;

/// Decides which large reads check for holes first. Unsuccessful searches back off exponentially,
/// so the cost vanishes on fully allocated devices. Not thread-safe.
final class HoleSearchBackoff {
  private static final int MAX_BACKOFF = 255;

  private int backoff;
  private int remaining;

  /// Returns whether to search now. The search counts as unsuccessful until [#onHoleFound] is
  /// called.
  boolean isDue() {
    if (remaining > 0) {
      remaining--;
      return false;
    }
    backoff = Math.min(MAX_BACKOFF, 2 * backoff + 1);
    remaining = backoff;
    return true;
  }

  void onHoleFound() {
    backoff = 0;
    remaining = 0;
  }
}
