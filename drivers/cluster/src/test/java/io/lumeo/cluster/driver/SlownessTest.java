package io.lumeo.cluster.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.status.Vitals;
import io.lumeo.problem.Problem;
import java.util.List;
import org.junit.jupiter.api.Test;

class SlownessTest {
  private static final Vitals WELL = vitals("a", 2, 0, 1, 1);
  private static final Vitals IDLE = vitals("b", 0, 0, 0, 0);

  @Test
  void oneSlowNodeIsNamedWithItsDiskOrItsNetwork() {
    assertThat(details(WELL, IDLE)).isEmpty();
    assertThat(details(WELL, vitals("c", 40, 0, 300, 1), vitals("d", 1, 0, 0, 30)))
        .containsExactly(
            "disk big of c is slow, with 40 ms a call",
            "the network to d is slow, with 30 ms a round trip");
  }

  @Test
  void whatAllHaveIsNotBlamedOnOne() {
    assertThat(details(IDLE, vitals("c", 40, 0, 0, 1), vitals("d", 30, 0, 0, 1)))
        .containsExactly("the disks of all busy datanodes are slow");
    assertThat(details(IDLE, vitals("c", 1, 0, 0, 40), vitals("d", 1, 0, 0, 30)))
        .containsExactly("the network between the leading master and all datanodes is slow");
  }

  @Test
  void aSettingIsNamedIfCallsWaitForADiskThatIsFast() {
    assertThat(details(vitals("c", 1, 9, 0, 1), vitals("d", 1, 0, 8, 1), vitals("e", 6, 0, 8, 1)))
        .containsExactly(
            "calls on c wait 9 ms for their turn because of 'read_threads'",
            "calls on d wait 8 ms for their turn because of 'max_concurrent_writes'");
  }

  private static List<String> details(Vitals... datanodes) {
    return Slowness.of(List.of(datanodes)).stream().map(Problem::detail).toList();
  }

  /// From milliseconds.
  private static Vitals vitals(
      String node, long disk, long readWait, long writeWait, long roundTrip) {
    return new Vitals(
        node, false, "big", disk * 1000, readWait * 1000, writeWait * 1000, roundTrip * 1000);
  }
}
