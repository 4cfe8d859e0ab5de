package io.lumeo.cluster.consensus;

import java.time.Duration;
import java.util.Arrays;

/// Detects a leader whose disk alone holds up the group. Not thread-safe.
///
/// Ratis commits no entry before the leader has flushed it, and keeps sending heartbeats meanwhile,
/// so no follower would start an election. The same test applies to the indexes of applied entries.
final class LeaderLogStallDetector {
  private final long timeoutNanos;
  private boolean waiting;
  private long waitingAtIndex;
  private long waitingSinceNanos;
  private long quietAtIndex = -1;
  private long quietSinceNanos;
  private boolean probed;

  LeaderLogStallDetector(Duration timeout) {
    timeoutNanos = timeout.toNanos();
  }

  /// Returns whether to append an empty entry, because proposals have waited for the timeout while
  /// nothing was flushed. A disk that hangs during an apply or a snapshot leaves no unflushed entry
  /// for [#isStalled] to see. Call it periodically; it asks for one probe per flush index.
  boolean needsProbe(long flushIndex, boolean hasProposals, long nowNanos) {
    if (!hasProposals || flushIndex != quietAtIndex) {
      quietAtIndex = flushIndex;
      quietSinceNanos = nowNanos;
      probed = false;
    }
    if (probed || nowNanos - quietSinceNanos < timeoutNanos) {
      return false;
    }
    probed = true;
    return true;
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
