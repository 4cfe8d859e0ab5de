package io.lumeo.cluster.consensus;

import java.time.Duration;
import java.util.Arrays;

/// Detects a leader whose disk alone holds up the group. Not thread-safe.
///
/// Ratis commits no entry before the leader has flushed it, and keeps sending heartbeats meanwhile,
/// so no follower would start an election.
final class LeaderLogStallDetector {
  private final long timeoutNanos;
  private boolean waiting;
  private long waitingAtIndex;
  private long waitingSinceNanos;

  LeaderLogStallDetector(Duration timeout) {
    timeoutNanos = timeout.toNanos();
  }

  /// Returns whether the leader has flushed nothing for the timeout, although a majority without it
  /// has later entries. Call it periodically.
  ///
  /// @param matchIndexes the last index that each follower has stored; empty unless this is the
  ///   leader
  boolean isStalled(long flushIndex, long[] matchIndexes, long nowNanos) {
    long ahead = Arrays.stream(matchIndexes).filter(index -> index > flushIndex).count();
    boolean wasWaiting = waiting && waitingAtIndex == flushIndex;
    waiting = ahead > (matchIndexes.length + 1) / 2;
    if (!wasWaiting) {
      waitingAtIndex = flushIndex;
      waitingSinceNanos = nowNanos;
    }
    return waiting && nowNanos - waitingSinceNanos >= timeoutNanos;
  }
}
