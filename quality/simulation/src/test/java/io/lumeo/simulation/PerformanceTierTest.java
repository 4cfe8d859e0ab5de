package io.lumeo.simulation;

import static io.lumeo.simulation.ClusterScenario.VOLUME;
import static io.lumeo.simulation.SimulatedCluster.thin;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.status.DatanodeStats;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.simulation.SimulatedCluster.Shape;
import io.lumeo.testing.SeededTest;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/// The performance tier as gateways and masters see it.
class PerformanceTierTest {
  private static final int TIER_EXTENTS = 8;
  private static final Shape TIERED =
      Shape.SMALL.withNodes(1, 3, 1).withTier(TIER_EXTENTS * Shape.SMALL.geometry().extentBytes());

  /// Reads heat only the replica that serves them, and a copy-on-write changes the pid.
  @SeededTest(seeds = 3)
  void readsStayInTheTierAcrossSnapshots(Random random) throws ClusterException {
    var it = new ClusterScenario(random, TIERED.withNodes(1, 4, 1), 24, thin(3));
    it.cluster.run(Duration.ofSeconds(10));
    var reads = it.watch(DatanodeRequest.Read.class);
    for (int i = 0; i < 8; i++) {
      it.cluster.read(it.volume, 12L * it.extentBytes, it.extentBytes);
      it.cluster.read(it.volume, 12L * it.extentBytes, it.extentBytes);
    }
    it.cluster.run(Duration.ofSeconds(5));

    for (int hour = 0; hour < 6; hour++) {
      it.cluster.snapshot(VOLUME, "hour-" + hour);
      it.cluster.await(it.startWrite(12, hour));
      it.cluster.run(Duration.ofSeconds(10));
      reads.clear();
      it.cluster.read(it.volume, 12L * it.extentBytes, it.blockBytes);
      var read = reads.getFirst();
      assertThat(it.cluster.tier(read.getKey()).orElseThrow().holds(read.getValue().pid()))
          .as("hour %d", hour)
          .isTrue();
    }
  }

  @SeededTest(seeds = 3)
  void aLostFastDiskThrottlesNobodyAndItsDatanodeStillGetsExtents(Random random)
      throws ClusterException {
    var it = new ClusterScenario(random, TIERED.withNodes(1, 4, 1), 2, thin(3));
    var victim = it.holder();
    it.cluster.tier(victim).orElseThrow().fail();
    it.fill(2);
    it.awaitFullyReplicated();
    assertThat(it.cluster.state().node(victim).orElseThrow().tierFull()).isFalse();
    assertThat(it.status().problems())
        .map(Problem::code)
        .contains(ProblemCode.DATANODE_DISK_FAILED)
        .doesNotContain(ProblemCode.TIER_THROTTLED);

    var untiered = new ClusterScenario(random, Shape.SMALL.withNodes(1, 4, 1), 2, thin(3));
    assertThat(simulatedTimeToWrite(it)).isLessThan(simulatedTimeToWrite(untiered).multipliedBy(2));

    it.cluster.create("later", 4, thin(3));
    var later = it.cluster.attach("gateway-1", "later");
    it.cluster.write(later, 0, 4 * it.extentBytes, 3);
    assertThat(List.of(0, 1, 2, 3))
        .anyMatch(slot -> it.cluster.extent("later", slot).current().contains(victim));
  }

  @SeededTest(seeds = 2)
  void theLeaderKnowsEachVolumesShareInTheTier(Random random) throws ClusterException {
    var it = new ClusterScenario(random, TIERED.withNodes(3, 3, 1), 2, thin(3));
    it.cluster.run(Duration.ofSeconds(2));
    long bytes = 2L * 3 * it.extentBytes;
    assertThat(info(it).tier()).isEqualTo(new VolumeInfo.TierShare(bytes, bytes));

    it.cluster.tier("datanode-1").orElseThrow().fill();
    it.cluster.restart(it.cluster.leader());
    it.cluster.run(Duration.ofSeconds(15));
    assertThat(info(it).tier())
        .as("after a demotion and an election")
        .isEqualTo(new VolumeInfo.TierShare(bytes - it.extentBytes, bytes));
    assertThat(it.cluster.master(it.cluster.leader()).volumesInPerformanceTier())
        .containsExactly(info(it));
  }

  @SeededTest(seeds = 1)
  void throttlingIsReportedForItsDatanodeAndNeedsNoAction(Random random) throws ClusterException {
    var it = new ClusterScenario(random, TIERED, 1, thin(3));
    it.cluster.intercept((from, _, request, service) ->
        service.handle(
            from,
            request instanceof MasterRequest.Heartbeat(var status, _)
                    && from.id().equals("datanode-2")
                ? new MasterRequest.Heartbeat(
                    status, new DatanodeStats(from.id(), false, "", 0, 0, 0, 0, true))
                : request));
    it.cluster.run(Duration.ofSeconds(2));

    assertThat(it.status().isHealthy()).isTrue();
    assertThat(it.status().isThrottled("datanode-1")).isFalse();
    assertThat(it.status().problem(ProblemCode.TIER_THROTTLED).orElseThrow().message())
        .startsWith("datanode-2 throttled writers")
        .contains("performance tier was over 90% full");
  }

  @SeededTest(seeds = 2)
  void aVolumeCanBePinnedToATierThatIsFullOfOtherData(Random random) throws ClusterException {
    var it = new ClusterScenario(random, TIERED, 2 * TIER_EXTENTS, thin(3));
    it.cluster.run(Duration.ofSeconds(10));
    it.cluster.create("pinned", 6, new ClusterVolumeChange.Options(3, 2, true, null, true));
    it.cluster.write(it.cluster.attach("gateway-1", "pinned"), 0, 6 * it.extentBytes, 2);
    it.cluster.run(Duration.ofSeconds(10));

    var tier = it.cluster.tier("datanode-1").orElseThrow();
    assertThat(List.of(0, 1, 2, 3, 4, 5))
        .allMatch(slot -> tier.holds(it.cluster.extent("pinned", slot).pid()));
    it.assertFilled(it.volume, 1);
  }

  private static Duration simulatedTimeToWrite(ClusterScenario it) throws ClusterException {
    var loop = it.cluster.loop("gateway-1");
    long began = loop.nanos();
    for (int pass = 0; pass < 50; pass++) {
      it.fill(pass);
    }
    return Duration.ofNanos(loop.nanos() - began);
  }

  private static VolumeInfo info(ClusterScenario it) throws ClusterException {
    return it.cluster
        .call(new ClusterAdminRequest.GetVolumes(List.of(VOLUME)))
        .volumes()
        .getFirst();
  }
}
