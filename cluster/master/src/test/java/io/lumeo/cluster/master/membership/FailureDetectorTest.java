package io.lumeo.cluster.master.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.master.MasterFixture;
import io.lumeo.cluster.protocol.status.DatanodeStats;
import java.util.List;
import org.junit.jupiter.api.Test;

class FailureDetectorTest {
  private final MasterFixture master = new MasterFixture();
  private final FailureDetector detector = new FailureDetector(master.term);

  @Test
  void anUnreachableDatanodeIsSuspectedThenDownUntilItsNextHeartbeat() {
    List.of("m", "b", "c").forEach(from -> master.network.cut(from, "a"));
    runWithoutHeartbeatsOf("a", 4);
    assertThat(detector.isSuspected("a")).isTrue();
    runWithoutHeartbeatsOf("a", 2);
    assertThat(detector.isUp("a")).isFalse();
    runWithoutHeartbeatsOf("b", 1);
    assertThat(detector.isUp("a")).isTrue();
  }

  @Test
  void aDatanodeThatOnlyItsPeersReachStaysUp() {
    master.network.cut("m", "a");
    runWithoutHeartbeatsOf("a", 30);
    assertThat(detector.isUp("a")).isTrue();
    assertThat(detector.isResponsive("a")).isFalse();
  }

  @Test
  void missedHeartbeatsAloneDoNotMarkDatanodeDown() {
    runWithoutHeartbeatsOf("a", 30);
    assertThat(detector.isUp("a")).isTrue();
  }

  @Test
  void asyncWalIsReportedOnlyWhileHeartbeatsSaySo() {
    List.of("a", "b")
        .forEach(node -> detector.onHeartbeat(MasterFixture.status(node, 1), async(node)));
    assertThat(detector.asyncWalNodes()).containsExactly("a", "b");
    runWithoutHeartbeatsOf("a", 1);
    assertThat(detector.asyncWalNodes()).containsExactly("a");
    runWithoutHeartbeatsOf("a", 3);
    assertThat(detector.asyncWalNodes()).isEmpty();
  }

  private static DatanodeStats async(String node) {
    return new DatanodeStats(node, true, "", 0, 0, 0, 0);
  }

  private void runWithoutHeartbeatsOf(String silent, int seconds) {
    for (int i = 0; i < seconds; i++) {
      for (var node : List.of("a", "b", "c")) {
        if (!node.equals(silent)) {
          detector.onHeartbeat(MasterFixture.status(node, 1), null);
        }
      }
      master.passMillis(1000);
    }
  }
}
