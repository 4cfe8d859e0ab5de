package io.lumeo.cluster.metadata;

import static io.lumeo.cluster.metadata.ModelCluster.BLOCK;
import static io.lumeo.cluster.metadata.ModelCluster.EXTENT;
import static io.lumeo.cluster.metadata.ModelCluster.TINY;
import static io.lumeo.cluster.metadata.ModelCluster.cloneOf;
import static io.lumeo.cluster.metadata.ModelCluster.create;
import static io.lumeo.cluster.metadata.ModelCluster.options;
import static io.lumeo.cluster.metadata.ModelCluster.snapshot;
import static io.lumeo.cluster.metadata.ModelCluster.trash;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SpaceAccountingTest {
  /// New extents may use eight tenths of the capacity.
  private final ModelCluster cluster = ModelCluster.of(TINY, 2, 10);

  @Test
  void placementKeepsTheReserve() {
    var message = cluster.assertRejected(Code.NO_SPACE, create("v", 9 * EXTENT, options(2, true)));
    assertTrue(message.contains("20% of the capacity must stay free"), message);
    cluster.change(create("v", 8 * EXTENT, options(2, true)));
    assertEquals(4 * EXTENT, cluster.state.space().reserveBytes());

    cluster.assertRejected(Code.NO_SPACE, new ClusterVolumeChange.Grow("#v", 9 * EXTENT));
    cluster.change(create("thin", 100 * EXTENT, options(2, false)));
    cluster.assertRejected(
        Code.NO_SPACE, new ClusterMetadataCommand.BeginOpen("#thin", cluster.attach("thin"), 0));
  }

  @Test
  void thinExtentCountsInFullUntilLaterReport() {
    cluster.change(create("v", EXTENT, options(2, false)));
    assertEquals(List.of(), cluster.extent("v", 0).located());
    var early = cluster.node("d1").report(cluster.state.lastCommandIndex());
    cluster.write("v", 0, 1);

    cluster.apply(early);
    assertEquals(2 * EXTENT, cluster.allocatedBytes());
    assertTrue(cluster.state.node("d1").orElseThrow().awaitsReport());

    cluster.report();
    assertEquals(2 * BLOCK, cluster.allocatedBytes());
    assertFalse(cluster.state.node("d1").orElseThrow().awaitsReport());
  }

  @Test
  void noWriteIsRefusedBecauseUnreportedExtentsCountInFull() {
    cluster.change(create("v", 20 * EXTENT, options(2, false)));
    IntStream.range(0, 20).forEach(slot -> cluster.write("v", slot, 0));
    cluster.converge();
    assertEquals(40 * BLOCK, cluster.allocatedBytes());
    assertEquals(20 * BLOCK, cluster.info("v").mappedBytes());
  }

  @Test
  void copyOnWriteUsesReserveThenIncursAndRepaysDebt() {
    cluster.change(create("v", 8 * EXTENT, options(2, true)));
    IntStream.range(0, 3).forEach(slot -> cluster.write("v", slot, 0, 1, 2, 3));
    cluster.change(snapshot("v", "s"));
    IntStream.range(0, 3).forEach(slot -> cluster.write("v", slot, 0));
    cluster.converge();

    assertFalse(cluster.extent("v", 1).thin());
    assertTrue(cluster.extent("v", 2).thin());
    assertEquals(2 * (EXTENT - BLOCK), cluster.info("v").debtBytes());

    cluster.nodes.values().forEach(node -> node.capacityBytes *= 2);
    cluster.converge();
    assertFalse(cluster.extent("v", 2).thin());
    assertEquals(0, cluster.info("v").debtBytes());
    assertFalse(cluster.state.isScanDue());
  }

  @Test
  void thickConversionIsAdmittedAtRequestTime() {
    cluster.change(create("v", 5 * EXTENT, options(2, false)));
    cluster.change(create("w", 5 * EXTENT, options(2, false)));
    cluster.write("v", 0, 0);
    IntStream.range(0, 5).forEach(slot -> cluster.write("w", slot, 0));
    cluster.report();

    cluster.change(cloneOf("v", "thick", true));
    assertEquals(2 * (5 * EXTENT - BLOCK), cluster.state.space().promisedBytes());
    cluster.assertRejected(Code.NO_SPACE, cloneOf("w", "second", true));
    cluster.change(cloneOf("w", "second", false));

    cluster.change(trash("thick", true));
    cluster.converge();
    cluster.change(cloneOf("w", "third", true));
    cluster.assertRejected(Code.NO_SPACE, trash("thick", false));
  }

  @Test
  void garbageCountsUntilTheDatanodeHasDeletedIt() {
    cluster.change(create("v", 2 * EXTENT, options(2, true)));
    cluster.write("v", 0, 0, 1);
    cluster.report();
    cluster.change(new ClusterVolumeChange.Delete("#v"));
    assertTrue(cluster.state.shouldKeepReplica(1, "d1"));

    cluster.scan();
    assertFalse(cluster.state.shouldKeepReplica(1, "d1"));
    assertTrue(cluster.state.shouldKeepReplica(3, "d1"), "a pid that these masters never gave out");
    assertEquals(4 * BLOCK, cluster.allocatedBytes());
    cluster.converge();
    assertEquals(0, cluster.allocatedBytes());
  }

  @Test
  void diskFailureReducesValidCapacity() {
    cluster.node("d1").capacityBytes = 4 * EXTENT;
    cluster.node("d1").failedBytes = 6 * EXTENT;
    cluster.report();
    assertEquals(14 * EXTENT, cluster.state.space().validBytes());
    assertEquals(6 * EXTENT, cluster.state.space().failedBytes());
  }

  @Test
  void pinnedVolumeNeedsPerformanceTierSpaceButSnapshotsDoNot() {
    var pinned = new ClusterVolumeChange.Options(1, 1, false, null, true);
    cluster.assertRejected(Code.NO_SPACE, create("p", EXTENT, pinned));
    cluster.node("d2").tier = new DatanodeStatus.TierUsage(5 * EXTENT, 0, 0, 0);
    cluster.report();
    cluster.assertRejected(Code.NO_SPACE, create("p", 5 * EXTENT, pinned));
    cluster.change(create("p", 3 * EXTENT, pinned));
    assertEquals(List.of("d2"), cluster.extent("p", 0).located());
    assertTrue(cluster.extent("p", 0).pinned());

    cluster.change(snapshot("p", "s"));
    cluster.change(new ClusterVolumeChange.Delete("#p"));
    cluster.converge();
    assertFalse(cluster.extent("s", 0).pinned());

    cluster.change(create("q", 2 * EXTENT, pinned));
    cluster.assertRejected(Code.NO_SPACE, cloneOf("s", "c", null));
    cluster.change(cloneOf("s", "c", false));
  }

  @Test
  void aFullTierHasHysteresis() {
    var seen = new ArrayList<Boolean>();
    for (int used : new int[] {90, 91, 85, 84, 90}) {
      cluster.node("d1").tier = new DatanodeStatus.TierUsage(100, used, 0, 0);
      cluster.report();
      seen.add(cluster.state.node("d1").orElseThrow().tierFull());
    }
    assertEquals(List.of(false, true, true, false, false), seen);
  }
}
