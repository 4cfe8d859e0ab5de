package io.lumeo.nbd.server;

/// Decides which large reads check for holes first. Unsuccessful searches back off exponentially,
/// so the cost vanishes on fully allocated devices. Not thread-safe.
final class HoleSearch {
  private static final int MAX_PAUSE = 255;

  private int pause;
  private int left;

  /// Returns whether to search now. The search counts as unsuccessful until [#found] is called.
  boolean isDue() {
    if (left > 0) {
      left--;
      return false;
    }
    pause = Math.min(MAX_PAUSE, 2 * pause + 1);
    left = pause;
    return true;
  }

  void found() {
    pause = 0;
    left = 0;
  }
}
