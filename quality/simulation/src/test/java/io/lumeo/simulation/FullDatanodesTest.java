package io.lumeo.simulation;

import static io.lumeo.simulation.Scenario.VOLUME;
import static io.lumeo.simulation.Scenario.assertRefused;
import static io.lumeo.simulation.Scenario.seconds;
import static io.lumeo.simulation.SimulatedCluster.thin;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.VolumeChange;
import io.lumeo.simulation.SimulatedCluster.Shape;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/// A write whose datanodes are all full, in a cluster that has room elsewhere.
class FullDatanodesTest {
  @SeededTest(seeds = 3, nightly = 100)
  void aChildIsCopiedToDatanodesWithRoom(Random random) throws IOException {
    var it = new Scenario(random, Shape.SMALL, 1, thin(2));
    var full = snapshotAndFill(it);
    it.cluster.call(new AdminRequest.LimitRepair(1));

    var write = it.startWrite(0, 2);

    assertThat(it.cluster.runUntil("it is written", write::isDone)).isLessThan(seconds(3));
    it.cluster.await(write);
    assertThat(it.extent(0).current()).hasSize(2).doesNotContainAnyElementsOf(full);
    it.assertFilled(it.cluster.attach("gateway-2", "before"), 1);
    full.forEach(it.cluster::kill);
    assertThat(it.cluster.read(it.volume, it.blockBytes - 1, 2)).containsExactly(2, 1);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void oneDatanodeWithRoomIsEnoughAndUnflushedWritesGoAlong(Random random) throws IOException {
    var it = new Scenario(random, Shape.SMALL, 1, thin(3));
    it.cluster.snapshot(VOLUME, "before");
    it.cluster.write(it.volume, it.blockBytes, it.blockBytes, 7);
    var full = it.extent(0).current();
    full.forEach(node -> it.store(node).fill());

    it.cluster.await(it.startWrite(0, 2));

    assertThat(it.extent(0).current()).hasSize(1).doesNotContainAnyElementsOf(full);
    assertThat(it.cluster.read(it.volume, it.blockBytes - 1, 2)).containsExactly(2, 7);
    full.forEach(node -> it.store(node).resetCapacity());
    it.awaitWhole();
  }

  @SeededTest(seeds = 3, nightly = 100)
  void nothingMovesIfFewerHaveRoomThanTheVolumeNeeds(Random random) throws IOException {
    var it =
        new Scenario(random, Shape.SMALL, 1, new VolumeChange.Options(3, 2, false, null, false));
    var full = snapshotAndFill(it);

    assertRefused(() -> it.cluster.await(it.startWrite(0, 2)), Code.NO_SPACE, "full");

    assertThat(it.extent(0).current()).containsExactlyInAnyOrderElementsOf(full);
    it.assertFilled(it.volume, 1);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aParentMovesIfItsDatanodesCannotEvenMakeAChild(Random random) throws IOException {
    var it = new Scenario(random, Shape.SMALL, 1, thin(2));
    var full = snapshotAndFill(it);
    it.cluster.intercept((from, to, request, service) -> {
      if (request instanceof DatanodeRequest.Prepare(var extents) && full.contains(to)) {
        var refusal =
            new DatanodeRequest.PrepareResult(extents.getFirst().pid(), Code.NO_SPACE, null);
        return CompletableFuture.completedFuture(new DatanodeRequest.Prepared(List.of(refusal)));
      }
      return service.handle(from, request);
    });

    it.cluster.await(it.startWrite(0, 2));

    assertThat(it.extent(0).current()).hasSize(2).doesNotContainAnyElementsOf(full);
    assertThat(it.cluster.read(it.volume, it.blockBytes - 1, 2)).containsExactly(2, 1);
  }

  private static List<String> snapshotAndFill(Scenario it) throws IOException {
    it.cluster.snapshot(VOLUME, "before");
    var full = it.extent(0).current();
    full.forEach(node -> it.store(node).fill());
    return full;
  }
}
