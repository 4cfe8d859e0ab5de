package io.lumeo.cluster.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.driver.ClusterTroubles.Problem;
import io.lumeo.cluster.protocol.ClusterStatus;
import io.lumeo.cluster.protocol.DatanodeStatus;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.Machines;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.Redundancy;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.Timings;
import io.lumeo.storage.Health;
import io.lumeo.storage.Trouble;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClusterViewTest {
  private static final ClusterStatus.Space SPACE = new ClusterStatus.Space(100, 0, 0, 0, 0, 0, 0);
  private static final Redundancy.Coding CODE = new Redundancy.Coding(6, 3, Duration.ZERO, 0);

  @Test
  void aClusterIsNotCalledOkWhileADatanodeIsSilent() {
    assertThat(ClusterView.of(status(List.of())).health()).isEqualTo(Health.State.OK);

    var view = ClusterView.of(status(List.of(ClusterStatus.unheard("d2", "m"))));

    assertThat(view.health()).isEqualTo(Health.State.DEGRADED);
    assertThat(view.healthReason()).startsWith("d2 is silent");
  }

  @Test
  void theDoctorTellsOfTooFewZonesButNotOfTheOnlyOne() {
    assertThat(Machines.of(datanodes(3)).shortage(CODE)).isEmpty();
    assertThat(Machines.of(datanodes(1)).shortage(CODE)).isPresent();
    assertThat(Machines.of(datanodes(1)).attention(CODE)).isEmpty();

    var told = status(Machines.of(datanodes(2)).attention(CODE).stream().toList());

    assertThat(ClusterTroubles.of(told).findings(Map.of()))
        .extracting(Problem::trouble)
        .containsExactly(Trouble.ZONES_TOO_FEW);
  }

  private static List<ClusterStatus.Datanode> datanodes(int zones) {
    return IntStream.range(0, 9)
        .mapToObj(n ->
            new DatanodeStatus("d" + n, "", "h" + n, "z" + n % zones, 1, 1, 0, List.of(), null))
        .map(told -> new ClusterStatus.Datanode(told, true, NodeMode.IN_SERVICE, SPACE, 0, true, 0))
        .toList();
  }

  private static ClusterStatus status(List<String> attention) {
    return new ClusterStatus(
        "uuid",
        false,
        Geometry.STANDARD,
        Timings.STANDARD,
        new ReplicatedLog.Status("m", "m", 1, 1, List.of(), List.of()),
        datanodes(2),
        List.of(),
        SPACE,
        new ClusterStatus.Healing(
            0, 0, 0, 0, 0, false, 0, List.of(), List.of(), List.of(), List.of()),
        attention,
        List.of(),
        List.of());
  }
}
