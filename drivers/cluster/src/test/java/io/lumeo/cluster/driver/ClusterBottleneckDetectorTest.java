package io.lumeo.cluster.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.status.DatanodeStats;
import io.lumeo.problem.Problem;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterBottleneckDetectorTest {
  private static final DatanodeStats WELL = vitals("a", 2, 0, 1, 1);
  private static final DatanodeStats IDLE = vitals("b", 0, 0, 0, 0);

  @Test
  void oneSlowNodeIsNamedWithItsDiskOrItsNetwork() {
    assertThat(details(WELL, IDLE)).isEmpty();
    assertThat(details(WELL, vitals("c", 40, 0, 300, 1), vitals("d", 1, 0, 0, 30)))
        .containsExactly(
            "disk big of c is slow: 40 ms per request",
            "the network to d is slow: 30 ms per round trip");
  }

  @Test
  void clusterWideSlownessIsNotBlamedOnOneNode() {
    assertThat(details(IDLE, vitals("c", 40, 0, 0, 1), vitals("d", 30, 0, 0, 1)))
        .containsExactly("the disks of all busy datanodes are slow");
    assertThat(details(IDLE, vitals("c", 1, 0, 0, 40), vitals("d", 1, 0, 0, 30)))
        .containsExactly("the network between the leader and all datanodes is slow");
  }

  @Test
  void aSettingIsNamedIfCallsWaitForADiskThatIsFast() {
    assertThat(details(vitals("c", 1, 9, 0, 1), vitals("d", 1, 0, 8, 1), vitals("e", 6, 0, 8, 1)))
        .containsExactly(
            "requests on c are queued for 9 ms because of the limit set by 'read_threads'",
            "requests on d are queued for 8 ms because of the limit set by 'max_concurrent_writes'");
  }

  private static List<String> details(DatanodeStats... datanodes) {
    return ClusterBottleneckDetector.detect(List.of(datanodes)).stream()
        .map(Problem::detail)
        .toList();
  }

  /// From milliseconds.
  private static DatanodeStats vitals(
      String node, long disk, long readWait, long writeWait, long roundTrip) {
    return new DatanodeStats(
        node, false, "big", disk * 1000, readWait * 1000, writeWait * 1000, roundTrip * 1000);
  }
}
