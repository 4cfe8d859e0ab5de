package io.lumeo.cluster.metadata.placement;

import static io.lumeo.cluster.metadata.ModelCluster.EXTENT;
import static io.lumeo.cluster.metadata.ModelCluster.TINY;
import static io.lumeo.cluster.metadata.ModelCluster.create;
import static io.lumeo.cluster.metadata.ModelCluster.options;
import static io.lumeo.cluster.metadata.ModelCluster.snapshot;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.ModelCluster;
import io.lumeo.cluster.metadata.PlacementResult;
import io.lumeo.cluster.metadata.PlacementViolationPage;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReplicaPlacementPolicyTest {
  @Test
  void replicasGoToDifferentZonesThenHostsThoughOthersAreEmptier() {
    var cluster = new ModelCluster(TINY);
    cluster.addNode("a1", "a", "east", 1000);
    cluster.addNode("a2", "a", "east", 1000);
    cluster.addNode("b1", "b", "east", 100);
    cluster.addNode("c1", "c", "west", 20);
    cluster.change(create("two", 5 * EXTENT, options(2, true)));
    cluster.change(create("three", 5 * EXTENT, options(3, true)));

    for (int slot = 0; slot < 5; slot++) {
      assertTrue(cluster.extent("two", slot).located().contains("c1"));
      assertTrue(cluster.extent("three", slot).located().containsAll(List.of("b1", "c1")));
    }
  }

  @Test
  void theLocalDatanodeComesFirstAndTheOthersFillEvenly() {
    var cluster = ModelCluster.of(TINY, 4, 100);
    cluster.change(
        create("v", 12 * EXTENT, new ClusterVolumeChange.Options(2, 1, true, "h3", false)));

    assertEquals("d3", cluster.extent("v", 7).located().getFirst());
    assertEquals(List.of(4, 4, 12, 4), extents(cluster));
    assertEquals(Optional.empty(), cluster.state.nextMove(), "local replicas stay");
  }

  @Test
  void distinguishesTooFewDatanodesFromInsufficientSpace() {
    var cluster = ModelCluster.of(TINY, 2, 100);
    cluster.assertRejected(Code.REFUSED, create("v", EXTENT, options(3, true)));
    cluster.change(create("v", EXTENT, new ClusterVolumeChange.Options(2, 2, false, null, false)));
    cluster.apply(new ClusterMetadataCommand.SetLiveness("d1", false));
    cluster.assertRejected(
        Code.BUSY, new ClusterMetadataCommand.BeginOpen("#v", cluster.attach("v"), 0));
  }

  @Test
  void aReservationIsCompletedAndMovedByTheScan() {
    var cluster = ModelCluster.of(TINY, 3, 100);
    cluster.apply(new ClusterMetadataCommand.SetLiveness("d3", false));
    cluster.change(create("v", 2 * EXTENT, options(3, true)));
    assertEquals(List.of(2, 2, 0), extents(cluster));

    cluster.apply(new ClusterMetadataCommand.SetLiveness("d3", true));
    cluster.addNode("d4", "h4", "z", 100);
    cluster.apply(new ClusterMetadataCommand.SetMode("d1", NodeMode.DECOMMISSIONING));
    cluster.scan();
    assertEquals(List.of(0, 2, 2, 2), extents(cluster));
  }

  @Test
  void aReservationThatBlocksADecommissionHasAReason() {
    var cluster = ModelCluster.of(TINY, 3, 100);
    cluster.change(create("v", EXTENT, options(3, true)));
    cluster.apply(new ClusterMetadataCommand.SetMode("d1", NodeMode.DECOMMISSIONING));
    assertEquals(
        List.of("no other datanode is up and in service; bring a datanode back, or add a datanode"),
        cluster.state.blockedReservations(10));

    // The extent would fit only by using the reserve.
    cluster.addNode("d4", "h4", "z", 1);
    assertEquals(
        List.of(
            "no other datanode has enough free space; add a disk or a datanode, or delete volumes"),
        cluster.state.blockedReservations(10));

    cluster.addNode("d5", "h5", "z", 100);
    assertEquals(List.of(), cluster.state.blockedReservations(10));
  }

  @Test
  void repairPrioritizesByRiskAndReportsWaitReason() {
    var cluster = ModelCluster.of(TINY, 3, 100);
    var state = cluster.state;
    cluster.change(create("three", EXTENT, options(3, true)));
    cluster.change(create("two", EXTENT, options(2, true)));
    cluster.write("three", 0, 0);
    cluster.write("two", 0, 0);
    cluster.apply(new ClusterMetadataCommand.SetLiveness("d1", false));

    assertEquals(
        List.of(2L, 1L), state.extentsToRepair(9).stream().map(ExtentMetadata::pid).toList());
    assertEquals(1, cluster.info("two").fewestReplicas());
    assertEquals(new PlacementResult.Found("d3"), state.placeReplica(2, Set.of()));
    assertTrue(state.placeReplica(1, Set.of()).toString().contains("add a datanode"));
    cluster.addNode("d4", "h4", "z", 0);
    assertTrue(state.placeReplica(1, Set.of()).toString().contains("has enough free space"));
    cluster.assertRejected(Code.NO_SPACE, new ClusterMetadataCommand.AddReplica(1, "d4"));

    assertEquals(Optional.empty(), state.surplusReplica(2));
    cluster.copy(2, "d3");
    assertEquals(Optional.of("d1"), state.surplusReplica(2));

    cluster.drop(2, "d1");
    cluster.apply(new ClusterMetadataCommand.SetMode("d1", NodeMode.MAINTENANCE));
    assertEquals(List.of(), state.extentsToRepair(9));
    assertEquals(1, state.degradedExtents());
  }

  @Test
  void copyInProgressReservesSpace() {
    var cluster = ModelCluster.of(TINY, 1, 100);
    cluster.change(create("v", 2 * EXTENT, options(2, false)));
    cluster.write("v", 0, 0, 1, 2);
    cluster.write("v", 1, 0, 1, 2);
    cluster.report();
    cluster.addNode("d2", "h2", "z", 1);

    cluster.apply(new ClusterMetadataCommand.AddReplica(1, "d2"));
    assertInstanceOf(PlacementResult.None.class, cluster.state.placeReplica(2, Set.of()));
    cluster.report();
    assertInstanceOf(PlacementResult.None.class, cluster.state.placeReplica(2, Set.of()));
  }

  @Test
  void spreadsReplicasOverZonesEvenWhenBalanced() {
    var cluster = new ModelCluster(TINY);
    cluster.addNode("a", "a", "east", 1000);
    cluster.addNode("b", "b", "east", 1000);
    cluster.change(create("v", EXTENT, options(2, true)));
    cluster.write("v", 0, 0);
    cluster.addNode("c", "c", "west", 1000);
    cluster.converge();

    var move =
        cluster
            .state
            .findSpreadMove(cluster.state.findPlacementViolations(0, 10).pids().getFirst())
            .orElseThrow();
    assertEquals("c", move.to());
    cluster.copy(move.pids().getFirst(), move.to());
    cluster.drop(move.pids().getFirst(), move.from());
    cluster.converge();

    assertEquals(
        new PlacementViolationPage(List.of(), 0), cluster.state.findPlacementViolations(0, 10));
  }

  @Test
  void rebalanceMovesRelatedExtentsTogetherAndConverges() {
    var cluster = ModelCluster.of(TINY, 2, 100);
    var state = cluster.state;
    cluster.change(create("v", 30 * EXTENT, options(2, true)));
    IntStream.range(0, 30).forEach(slot -> cluster.write("v", slot, 0));
    cluster.change(snapshot("v", "s"));
    IntStream.range(0, 30).forEach(slot -> cluster.write("v", slot, 1));
    cluster.addNode("d3", "h3", "z", 100);
    cluster.converge();
    long before = cluster.allocatedBytes();

    int moves = 0;
    for (var next = state.nextMove(); next.isPresent(); next = state.nextMove()) {
      var move = next.get();
      assertEquals(
          List.of(cluster.extent(move.pids().getLast())), state.children(move.pids().getFirst()));
      for (long pid : move.pids()) {
        cluster.copy(pid, move.to());
        assertEquals(Optional.of(move.from()), state.surplusReplica(pid));
        cluster.drop(pid, move.from());
        cluster.converge();
      }
      assertTrue(++moves <= 20);
    }
    var spread =
        state.datanodes().stream()
            .mapToLong(each -> each.space().allocatedBytes())
            .summaryStatistics();
    assertTrue(spread.getMax() - spread.getMin() <= 5 * EXTENT, spread::toString);
    assertEquals(before, cluster.allocatedBytes());
  }

  private static List<Integer> extents(ModelCluster cluster) {
    return cluster.state.datanodes().stream().map(ClusterStatus.DatanodeInfo::extents).toList();
  }
}
