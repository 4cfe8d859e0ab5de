package io.lumeo.cluster.consensus;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Finds the followers that receive a checkpoint, or the entries that were committed meanwhile.
///
/// The leader takes no snapshot until they have caught up. It would delete the files that are being
/// sent, and purge the entries that follow them, so that a busy cluster could never add a master.
/// Thread-safe.
final class FollowerCatchUpTracker {
  private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(30);

  /// Bounds the log if a follower is too slow to ever catch up.
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofHours(2);

  /// A follower as the leader sees it.
  record Follower(String id, long nextIndex, Duration silence) {}

  private final Map<String, Long> behindSinceNanos = new HashMap<>();

  /// Returns whether any follower is catching up.
  ///
  /// @param startIndex the first entry in the leader's log
  /// @param retainedIndex the first entry that would remain after a snapshot
  synchronized boolean update(
      List<Follower> followers, long startIndex, long retainedIndex, long nowNanos) {
    var behind =
        followers.stream()
            .filter(it -> it.silence.compareTo(SILENCE_TIMEOUT) < 0)
            .filter(it ->
                it.nextIndex
                    < (behindSinceNanos.containsKey(it.id)
                        ? Math.max(startIndex, retainedIndex)
                        : startIndex))
            .map(Follower::id)
            .toList();
    behindSinceNanos.keySet().retainAll(behind);
    behind.forEach(id -> behindSinceNanos.putIfAbsent(id, nowNanos));
    return behindSinceNanos.values().stream()
        .anyMatch(since -> nowNanos - since < CATCH_UP_TIMEOUT.toNanos());
  }
}
