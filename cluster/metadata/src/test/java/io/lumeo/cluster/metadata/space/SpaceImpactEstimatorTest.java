package io.lumeo.cluster.metadata.space;

import static io.lumeo.cluster.metadata.ModelCluster.BLOCK;
import static io.lumeo.cluster.metadata.ModelCluster.EXTENT;
import static io.lumeo.cluster.metadata.ModelCluster.TINY;
import static io.lumeo.cluster.metadata.ModelCluster.cloneOf;
import static io.lumeo.cluster.metadata.ModelCluster.create;
import static io.lumeo.cluster.metadata.ModelCluster.options;
import static io.lumeo.cluster.metadata.ModelCluster.snapshot;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lumeo.cluster.metadata.ModelCluster;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.status.VolumeSpaceBreakdown;
import io.lumeo.testing.SeededTest;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SpaceImpactEstimatorTest {
  private final ModelCluster cluster = ModelCluster.of(TINY, 4, 1000);

  @SeededTest(seeds = 10, nightly = 300)
  void previewIsExactForThinVolumes(Random random) throws ClusterException {
    history(random, false, true);
  }

  @SeededTest(seeds = 10, nightly = 300)
  void previewIsExactForThickVolumeAndSnapshots(Random random) throws ClusterException {
    history(random, true, false);
  }

  /// The masters do not know which successor shares a block, so a deletion may free more than
  /// estimated here. Everything else is exact.
  @SeededTest(seeds = 10, nightly = 300)
  void previewNeverOverestimatesFreedSpaceForMixedClones(Random random) throws ClusterException {
    history(random, true, true);
  }

  @Test
  void blocksSharedWithSiblingAreNotCountedAsFreed() throws ClusterException {
    cluster.change(create("v", EXTENT, options(3, false)));
    cluster.write("v", 0, 0, 1);
    cluster.change(cloneOf("v", "c", false));
    cluster.write("v", 0, 2);
    cluster.write("c", 0, 3);
    cluster.converge();

    compare(new ClusterVolumeChange.Delete("#v"), true);
  }

  @Test
  void firstWritesAfterSnapshotMatchEstimate() throws ClusterException {
    for (boolean thick : new boolean[] {true, false}) {
      var name = "v" + thick;
      cluster.change(create(name, 2 * EXTENT, options(3, thick)));
      cluster.write(name, 0, 0);
      cluster.converge();
      long before = cluster.allocatedBytes();
      long estimate = cluster.state.explain(name).snapshot().firstWriteBytes();

      cluster.change(snapshot(name, "s" + thick));
      cluster.write(name, 0, 0);
      cluster.write(name, 1, 0);
      cluster.report();
      assertEquals(estimate, cluster.allocatedBytes() - before);
    }
  }

  @Test
  void breakdownAddsUpAndCoversRejectedChanges() throws ClusterException {
    cluster.change(create("v", 3 * EXTENT, options(1, true)));
    cluster.write("v", 0, 0, 1);
    cluster.change(snapshot("v", "s"));
    cluster.write("v", 0, 0);
    cluster.converge();
    cluster.open("v", cluster.attach("v"), 0);

    var snapshot = cluster.state.explain("s");
    assertEquals(
        List.of(
            new VolumeSpaceBreakdown.ExtentGroup(true, false, 1, 1, 2, 2 * BLOCK),
            new VolumeSpaceBreakdown.ExtentGroup(false, true, 2, 2, 0, 2 * EXTENT)),
        snapshot.parts());
    assertEquals(new VolumeSpaceBreakdown.SpaceEffect(0, -2 * BLOCK, 0, null), snapshot.deletion());
    assertEquals(EXTENT - 2 * BLOCK, snapshot.thickClone().eventualBytes());
    assertEquals(0, snapshot.thinClone().eventualBytes());

    var volume = cluster.state.explain("v");
    assertNull(volume.snapshot().refusal(), "the leader would drain it");
    assertEquals(-3 * EXTENT, volume.deletion().eventualBytes());
    assertTrue(String.valueOf(volume.deletion().refusal()).contains("in use"));
    assertEquals(
        new VolumeSpaceBreakdown.DiskLossImpact("d1", "a", 1, 1, 3000 * EXTENT, false),
        volume.diskLosses().getFirst());
    assertTrue(volume.diskLosses().getLast().repairable());
    assertEquals(
        Code.NOT_FOUND,
        assertThrows(ClusterException.class, () -> cluster.state.explain("x")).code());
  }

  private void history(Random random, boolean thick, boolean forks) throws ClusterException {
    cluster.change(create("v", 2 * EXTENT, options(1 + random.nextInt(3), thick)));
    for (int step = 0; step < 25; step++) {
      var all = cluster.state.volumes(null, 100);
      var writable = all.stream().filter(each -> !each.snapshot()).toList();
      var volume = writable.get(random.nextInt(writable.size()));
      var any = all.get(random.nextInt(all.size()));
      cluster.write(volume.name(), random.nextInt(2), random.nextInt(4), random.nextInt(4));
      cluster.converge();

      int kind = random.nextInt(forks ? 7 : 5);
      if (kind < 2 && !any.equals(volume)) {
        compare(new ClusterVolumeChange.Delete(any.uuid()), !(thick && forks));
      } else if (kind == 2) {
        compare(new ClusterVolumeChange.Grow(volume.uuid(), volume.sizeBytes() + EXTENT / 2), true);
      } else if (kind == 5) {
        compare(cloneOf(any.name(), "c" + step, thick && random.nextBoolean()), true);
      } else if (kind == 6 && any.snapshot()) {
        compare(new ClusterVolumeChange.Rollback(volume.uuid(), any.uuid()), !thick);
      } else {
        compare(snapshot(volume.name(), "s" + step), true);
      }
    }
  }

  private void compare(ClusterVolumeChange change, boolean exact) throws ClusterException {
    long before = cluster.allocatedBytes();
    var estimate = cluster.state.preview(change);
    cluster.change(change);
    assertEquals(estimate.immediateBytes(), cluster.allocatedBytes() - before, change::toString);
    cluster.converge();
    long settled = cluster.allocatedBytes() - before;
    assertTrue(
        exact ? settled == estimate.eventualBytes() : settled <= estimate.eventualBytes(),
        change + ": " + estimate + ", then " + settled);
  }
}
