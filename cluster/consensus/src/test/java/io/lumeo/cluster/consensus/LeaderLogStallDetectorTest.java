package io.lumeo.cluster.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class LeaderLogStallDetectorTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final LeaderLogStallDetector detector = new LeaderLogStallDetector(TIMEOUT);
  private long nowNanos;

  @Test
  void leaderThatStaysBehindAMajorityIsStalled() {
    assertThat(poll(7, 8, 9)).isFalse();
    assertThat(poll(7, 8, 9)).isTrue();
    assertThat(poll(7, 8, 8, 8, 0)).isTrue();
  }

  @Test
  void slowLeaderThatMakesProgressIsNotStalled() {
    assertThat(poll(7, 20, 20)).isFalse();
    assertThat(poll(8, 20, 20)).isFalse();
    assertThat(poll(9, 20, 20)).isFalse();
  }

  @Test
  void idleTimeDoesNotCount() {
    assertThat(poll(7, 7, 7)).isFalse();
    assertThat(poll(7, 7, 7)).isFalse();
    assertThat(poll(7, 8, 8)).isFalse();
  }

  /// The others could not elect a leader, and this one still renews leases.
  @Test
  void leaderThatTheMajorityNeedsIsNotStalled() {
    for (var followers : new long[][] {{}, {8}, {8, 7}, {8, 8, 7}, {8, 8, 7, 7}}) {
      poll(7, followers);
      assertThat(poll(7, followers)).isFalse();
    }
  }

  @Test
  void waitingProposalsCauseOneProbePerFlush() {
    assertThat(needsProbe(7, true)).isFalse();
    assertThat(needsProbe(7, true)).isTrue();
    assertThat(needsProbe(7, true)).isFalse();
    assertThat(needsProbe(8, true)).isFalse();
    assertThat(needsProbe(8, true)).isTrue();
  }

  @Test
  void idleLogIsNotProbed() {
    assertThat(needsProbe(7, false)).isFalse();
    assertThat(needsProbe(7, false)).isFalse();
    assertThat(detector.needsProbe(7, true, nowNanos + 1)).isFalse();
  }

  private boolean needsProbe(long flushIndex, boolean hasProposals) {
    nowNanos += TIMEOUT.toNanos();
    return detector.needsProbe(flushIndex, hasProposals, nowNanos);
  }

  private boolean poll(long flushIndex, long... matchIndexes) {
    nowNanos += TIMEOUT.toNanos();
    return detector.isStalled(flushIndex, matchIndexes, nowNanos);
  }
}
