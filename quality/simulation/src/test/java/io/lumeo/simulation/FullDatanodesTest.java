package io.lumeo.simulation;

import static io.lumeo.simulation.ClusterScenario.VOLUME;
import static io.lumeo.simulation.ClusterScenario.assertRefused;
import static io.lumeo.simulation.ClusterScenario.seconds;
import static io.lumeo.simulation.SimulatedCluster.thick;
import static io.lumeo.simulation.SimulatedCluster.thin;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.gateway.AttachedVolume;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ReplicaCounts;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.problem.ProblemCode;
import io.lumeo.simulation.SimulatedCluster.Shape;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/// Tests writes to datanodes that are full or have only reserved space.
class FullDatanodesTest {
  private static final String THICK = "reserved";
  private static final int THICK_EXTENTS = 4;
  private static final int DATANODE_EXTENTS = 24;

  @SeededTest(seeds = 1, nightly = 10)
  void aFullFileSystemIsNotReportedAsAFailedDisk(Random random) throws ClusterException {
    var it = new ClusterScenario(random);
    var full = it.holder();
    it.store(full).fillFileSystem();

    it.fill(2);
    it.cluster.run(ClusterScenario.seconds(2));

    assertThat(it.status().problems())
        .contains(ClusterProblemFactory.datanodeFileSystemFull("disk-1", full));
    assertThat(it.status().problem(ProblemCode.DATANODE_DISK_FAILED)).isEmpty();
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aChildIsCopiedToDatanodesWithFreeSpace(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL, 1, thin(2));
    var full = snapshotAndFill(it);
    it.cluster.call(new ClusterAdminRequest.LimitRepair(1));

    var write = it.startWrite(0, 2);

    assertThat(it.cluster.runUntil("it is written", write::isDone)).isLessThan(seconds(3));
    it.cluster.await(write);
    assertThat(it.extent(0).current()).hasSize(2).doesNotContainAnyElementsOf(full);
    it.assertFilled(it.cluster.attach("gateway-2", "before"), 1);
    full.forEach(it.cluster::kill);
    assertThat(it.cluster.read(it.volume, it.blockBytes - 1, 2)).containsExactly(2, 1);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void oneDatanodeWithSpaceSufficesAndUnflushedWritesFollow(Random random) throws IOException {
    var it =
        new ClusterScenario(random, Shape.SMALL, 1, thin(3).withCounts(new ReplicaCounts(3, 1)));
    it.cluster.snapshot(VOLUME, "before");
    it.cluster.write(it.volume, it.blockBytes, it.blockBytes, 7);
    var full = it.extent(0).current();
    full.forEach(node -> it.store(node).fill());

    it.cluster.await(it.startWrite(0, 2));

    assertThat(it.extent(0).current()).hasSize(1).doesNotContainAnyElementsOf(full);
    assertThat(it.cluster.read(it.volume, it.blockBytes - 1, 2)).containsExactly(2, 7);
    full.forEach(node -> it.store(node).resetCapacity());
    it.awaitFullyReplicated();
  }

  @SeededTest(seeds = 3, nightly = 100)
  void anEvictedReplicaWithFreeSpaceTakesOver(Random random) throws IOException {
    var it =
        new ClusterScenario(
            random, Shape.SMALL.withNodes(3, 3, 2), 1, thin(3).withCounts(new ReplicaCounts(3, 1)));
    var evicted = it.holder();
    it.cluster.snapshot(VOLUME, "before");
    // If its disk were filled, the leader might still know it as full from the last heartbeat.
    it.cluster.intercept((from, to, request, service) ->
        to.equals(evicted) && request instanceof DatanodeRequest.Write
            ? ClusterException.failure(Code.NO_SPACE, "the disk is full for a moment")
            : service.handle(from, request));
    it.cluster.write(it.volume, it.blockBytes, it.blockBytes, 7);
    it.cluster.intercept((from, _, request, service) -> service.handle(from, request));
    assertThat(it.extent(0).current()).doesNotContain(evicted);
    it.extent(0).current().forEach(node -> it.store(node).fill());

    it.cluster.await(it.startWrite(0, 2));

    assertThat(it.extent(0).current()).containsExactly(evicted);
    assertThat(it.cluster.read(it.volume, it.blockBytes - 1, 2)).containsExactly(2, 7);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void nothingMovesIfTooFewDatanodesHaveSpace(Random random) throws IOException {
    var it =
        new ClusterScenario(
            random, Shape.SMALL, 1, new ClusterVolumeChange.Options(3, 2, false, null, false));
    var full = snapshotAndFill(it);

    assertRefused(() -> it.cluster.await(it.startWrite(0, 2)), Code.NO_SPACE, "full");

    assertThat(it.extent(0).current()).containsExactlyInAnyOrderElementsOf(full);
    it.assertFilled(it.volume, 1);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aParentMovesIfItsDatanodesCannotEvenMakeAChild(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL, 1, thin(2));
    var full = snapshotAndFill(it);
    it.cluster.intercept((from, to, request, service) -> {
      if (request instanceof DatanodeRequest.PrepareReplicas(var extents) && full.contains(to)) {
        var refusal =
            new DatanodeRequest.PrepareResult(extents.getFirst().pid(), Code.NO_SPACE, null);
        return CompletableFuture.completedFuture(
            new DatanodeRequest.PrepareReply(List.of(refusal)));
      }
      return service.handle(from, request);
    });

    it.cluster.await(it.startWrite(0, 2));

    assertThat(it.extent(0).current()).hasSize(2).doesNotContainAnyElementsOf(full);
    assertThat(it.cluster.read(it.volume, it.blockBytes - 1, 2)).containsExactly(2, 1);
  }

  @SeededTest(seeds = 1, nightly = 20)
  void thinWritersRespectAnUnopenedThickVolume(Random random) throws IOException {
    var it = overProvisioned(random, 1);

    int written = fillThin(it);

    fillThick(it);
    assertThat(written * it.blockBytes)
        .isEqualTo((DATANODE_EXTENTS - THICK_EXTENTS) * it.extentBytes);
  }

  @SeededTest(seeds = 1, nightly = 20)
  void thickReservationsSpanSeveralDisks(Random random) throws IOException {
    var it = overProvisioned(random, 3);
    var thick = it.cluster.attach("gateway-2", THICK);
    it.cluster.write(thick, 0, it.extentBytes + it.blockBytes, 3);
    it.cluster.await(thick.detach());

    fillThin(it);

    fillThick(it);
  }

  @SeededTest(seeds = 1, nightly = 20)
  void trimmedThickSpaceStaysReserved(Random random) throws IOException {
    var it = overProvisioned(random, 1);
    var thick = fillThick(it);
    fillThin(it);

    it.cluster.await(thick.zero(0, it.extentBytes, true));
    fillThin(it);

    it.cluster.write(thick, 0, it.extentBytes, 4);
  }

  @SeededTest(seeds = 1, nightly = 20)
  void aThinVolumeWithoutSpaceStillOverwritesAndTrims(Random random) throws IOException {
    var it = overProvisioned(random, 1);
    int written = fillThin(it);
    var thin = it.cluster.attach("gateway-1", "thin");

    it.cluster.write(thin, 0, it.extentBytes, 5);
    it.cluster.await(thin.zero(0, it.extentBytes, true));
    it.cluster.write(thin, 0, it.extentBytes, 6);
    it.cluster.await(thin.detach());

    assertThat(fillThin(it)).isEqualTo(written);
  }

  /// Three datanodes, a thin volume as large as each of them with all its extents placed, and a
  /// thick volume of which they have heard.
  private static ClusterScenario overProvisioned(Random random, int disks) throws IOException {
    long diskBytes = DATANODE_EXTENTS / disks * Shape.SMALL.geometry().extentBytes();
    var shape = Shape.SMALL.withNodes(3, 3, 2).withDisks(disks, diskBytes);
    var it = new ClusterScenario(random, shape, 1, thin(3));
    it.cluster.await(it.volume.zero(0, it.extentBytes, true));
    it.cluster.create("thin", DATANODE_EXTENTS, thin(3));
    var thin = it.cluster.attach("gateway-1", "thin");
    for (long slot = 0; slot < DATANODE_EXTENTS; slot++) {
      it.cluster.write(thin, slot * it.extentBytes, it.blockBytes, 1);
    }
    it.cluster.await(thin.detach());
    it.cluster.run(seconds(1));
    it.cluster.create(THICK, THICK_EXTENTS, thick(3));
    it.cluster.run(seconds(1));
    return it;
  }

  /// Writes as many blocks of the thin volume as fit, and returns their number.
  private static int fillThin(ClusterScenario it) throws IOException {
    var thin = it.cluster.attach("gateway-1", "thin");
    int written = 0;
    for (long at = 0; at < (long) DATANODE_EXTENTS * it.extentBytes; at += it.blockBytes) {
      try {
        it.cluster.await(thin.write(at, MemorySegment.ofArray(new byte[] {2}), true));
        written++;
      } catch (ClusterException refusal) {
        assertThat(refusal.code()).isEqualTo(Code.NO_SPACE);
      }
    }
    it.cluster.await(thin.detach());
    return written;
  }

  private static AttachedVolume fillThick(ClusterScenario it) throws IOException {
    var thick = it.cluster.attach("gateway-2", THICK);
    for (int slot = 0; slot < THICK_EXTENTS; slot++) {
      it.cluster.write(thick, (long) slot * it.extentBytes, it.extentBytes, 3);
      it.cluster.await(thick.flush());
      assertThat(it.cluster.extent(THICK, slot).current()).hasSize(3);
    }
    return thick;
  }

  private static List<String> snapshotAndFill(ClusterScenario it) throws IOException {
    it.cluster.snapshot(VOLUME, "before");
    var full = it.extent(0).current();
    full.forEach(node -> it.store(node).fill());
    return full;
  }
}
