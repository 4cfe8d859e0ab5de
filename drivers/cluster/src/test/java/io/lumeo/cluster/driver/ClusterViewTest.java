package io.lumeo.cluster.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.ClusterTopology;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.ReplicatedSpace;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.testing.RecordCopy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClusterViewTest {
  private static final ClusterStatus.SpaceUsage SPACE =
      new ClusterStatus.SpaceUsage(100, 0, 0, 0, 0, 0, 0);
  private static final RedundancyPolicy.ErasureCoding CODE =
      new RedundancyPolicy.ErasureCoding(6, 3, Duration.ZERO, 0);

  @Test
  void everyLineThatRequiresActionMakesTheClusterAndItsPoolUnhealthy() {
    for (var line :
        List.of(
            ClusterProblemFactory.datanodeDiskFull("a", "d1", 90),
            ClusterProblemFactory.placementViolated(1),
            ClusterProblemFactory.heartbeatsMissing("d2", "m"),
            Problem.of(ProblemCode.UNKNOWN, "", ""))) {
      var status = status(List.of(line));
      assertThat(status.isHealthy()).isFalse();
      assertThat(ClusterView.of(status).health())
          .isNotEqualTo(HealthStatus.State.OK)
          .isEqualTo(new ClusterInventoryMapper(status).usage().health().state());
    }
    var noted = ClusterView.of(status(List.of(ClusterProblemFactory.backupRunning())));
    assertThat(noted.health()).isEqualTo(HealthStatus.State.OK);
    assertThat(noted.problems()).isEmpty();
    assertThat(noted.notes()).hasSize(1);
  }

  @Test
  void usableSpaceLeavesOutReplicasTheReserveAndDatanodesThatAreDown() {
    var small = datanode(true, 100, 0);
    assertThat(usable(small, small, small, small)).isEqualTo(new ClusterUsableSpace(106, 106, 3));
    assertThat(usable(small, small, small, datanode(false, 100, 0)))
        .isEqualTo(new ClusterUsableSpace(80, 80, 3));
    assertThat(usable(small, small, datanode(true, 9000, 0)))
        .isEqualTo(new ClusterUsableSpace(80, 80, 3));
    assertThat(usable(small, small, datanode(true, 100, 90)))
        .isEqualTo(new ClusterUsableSpace(80, 0, 3));
    assertThat(usable(small, small)).isEqualTo(new ClusterUsableSpace(80, 80, 2));
    assertThat(usable()).isEqualTo(new ClusterUsableSpace(0, 0, 1));
  }

  @Test
  void usedSpaceStaysWhileADatanodeIsAway() {
    var small = datanode(true, 1000, 90);
    var full =
        RecordCopy.of(datanode(true, 1000, 600))
            .set(ClusterStatus.DatanodeInfo::extents)
            .to(5)
            .build();
    var away =
        RecordCopy.of(full).set(ClusterStatus.DatanodeInfo::mode).to(NodeMode.MAINTENANCE).build();

    assertThat(poolOf(small, small, small, away).usedBytes())
        .isEqualTo(poolOf(small, small, small, full).usedBytes());
  }

  private static ReplicatedSpace poolOf(ClusterStatus.DatanodeInfo... nodes) {
    return ClusterUsableSpace.ofPool(
        RecordCopy.of(status(List.of())).set(ClusterStatus::datanodes).to(List.of(nodes)).build());
  }

  private static ClusterUsableSpace usable(ClusterStatus.DatanodeInfo... nodes) {
    return ClusterUsableSpace.of(
        RecordCopy.of(status(List.of())).set(ClusterStatus::datanodes).to(List.of(nodes)).build());
  }

  private static ClusterStatus.DatanodeInfo datanode(boolean up, long size, long allocated) {
    var space = new ClusterStatus.SpaceUsage(size, 0, allocated, 0, 0, 0, size / 5);
    return RecordCopy.of(datanodes(1).getFirst())
        .set(ClusterStatus.DatanodeInfo::up)
        .to(up)
        .set(ClusterStatus.DatanodeInfo::space)
        .to(space)
        .build();
  }

  @Test
  void aClusterIsNotCalledOkWhileADatanodeIsSilent() {
    assertThat(ClusterView.of(status(List.of())).health()).isEqualTo(HealthStatus.State.OK);

    var view = ClusterView.of(status(List.of(ClusterProblemFactory.heartbeatsMissing("d2", "m"))));

    assertThat(view.health()).isEqualTo(HealthStatus.State.DEGRADED);
    assertThat(view.healthReason()).startsWith("d2 is not responding");
  }

  @Test
  void doctorReportsTooFewZonesButNotASingleZone() {
    assertThat(ClusterTopology.of(datanodes(3)).placementWarning(CODE)).isEmpty();
    assertThat(ClusterTopology.of(datanodes(1)).placementWarning(CODE)).isPresent();
    assertThat(ClusterTopology.of(datanodes(1)).problem(CODE)).isEmpty();

    var actual = status(ClusterTopology.of(datanodes(2)).problem(CODE).stream().toList());

    assertThat(ClusterHealthCheck.of(actual).allProblems(Map.of()))
        .extracting(Problem::code)
        .containsExactly(ProblemCode.ZONES_TOO_FEW);
  }

  private static List<ClusterStatus.DatanodeInfo> datanodes(int zones) {
    return IntStream.range(0, 9)
        .mapToObj(n ->
            new DatanodeStatus("d" + n, "", "h" + n, "z" + n % zones, 1, 1, 0, List.of(), null))
        .map(actual ->
            new ClusterStatus.DatanodeInfo(actual, true, NodeMode.IN_SERVICE, SPACE, 0, true, 0))
        .toList();
  }

  private static ClusterStatus status(List<Problem> reported) {
    return new ClusterStatus(
        "uuid",
        false,
        ExtentGeometry.STANDARD,
        ClusterTimeouts.STANDARD,
        new ReplicatedLog.RaftStatus("m", "m", 1, 1, List.of(), List.of()),
        datanodes(2),
        List.of(),
        SPACE,
        new ClusterStatus.RepairStatus(
            0, 0, 0, 0, 0, false, 0, List.of(), List.of(), List.of(), List.of()),
        reported,
        List.of(),
        List.of());
  }
}
