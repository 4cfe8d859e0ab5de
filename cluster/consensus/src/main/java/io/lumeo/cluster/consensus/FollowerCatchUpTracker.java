package io.lumeo.cluster.consensus;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/// Tracks the followers that receive a checkpoint, or the entries that were committed meanwhile.
///
/// The leader takes no snapshot until they have caught up. It would delete the files that are being
/// sent, and purge the entries that follow them, so that a busy cluster could never add a master.
/// Thread-safe, and never waits for a disk.
final class FollowerCatchUpTracker {
  static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(30);

  /// Bounds the log if a follower is too slow to ever catch up.
  static final Duration CATCH_UP_TIMEOUT = Duration.ofHours(2);

  /// A follower as one leader sees it.
  interface Follower {
    /// Whether the leader still replicates to it, and it lacks the snapshot or more than this many
    /// committed entries.
    boolean isBehind(long entries);

    /// The time since its last response.
    Duration silence();
  }

  private final long retainedEntries;
  private final LongSupplier nanoClock;

  private final Map<Follower, Long> startedNanos = new HashMap<>();

  /// @param retainedEntries how many entries remain in the log after a snapshot
  FollowerCatchUpTracker(long retainedEntries, LongSupplier nanoClock) {
    this.retainedEntries = retainedEntries;
    this.nanoClock = nanoClock;
  }

  /// A repeated call does not extend the timeout.
  synchronized void onSendingCheckpoint(Follower follower) {
    startedNanos.putIfAbsent(follower, nanoClock.getAsLong());
  }

  synchronized void onTransferFailed(Follower follower) {
    startedNanos.remove(follower);
  }

  synchronized boolean isAnyCatchingUp() {
    startedNanos
        .keySet()
        .removeIf(
            it -> !it.isBehind(retainedEntries) || it.silence().compareTo(SILENCE_TIMEOUT) >= 0);
    return startedNanos.values().stream()
        .anyMatch(since -> nanoClock.getAsLong() - since < CATCH_UP_TIMEOUT.toNanos());
  }
}
