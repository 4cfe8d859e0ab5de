package io.lumeo.simulation;

import static io.lumeo.simulation.ClusterScenario.VOLUME;
import static io.lumeo.simulation.ClusterScenario.assertRefused;
import static io.lumeo.simulation.ClusterScenario.seconds;
import static io.lumeo.simulation.SimulatedCluster.thin;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.datanode.Datanode;
import io.lumeo.cluster.gateway.AttachedVolume;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.problem.Problem;
import io.lumeo.simulation.SimulatedCluster.Shape;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.util.List;
import java.util.Random;

/// A volume of two extents with one replica each, of which the first is lost.
class LostExtentsTest {
  @SeededTest(seeds = 3, nightly = 100)
  void anOpenExtentThatIsGoneFailsAloneUntilItsDiskIsBack(Random random) throws IOException {
    var it = scenario(random);
    var node = it.holder();
    var disk = new Datanode.Disk("disk-1", false, it.store(node));
    it.cluster.kill("gateway-1");
    it.cluster.kill(node);
    it.cluster.replaceDisk(node, 0);
    it.cluster.start(node);

    var volume = it.cluster.attach("gateway-2", VOLUME);

    assertFailsAlone(it, volume);
    assertRefused(() -> it.cluster.snapshot(VOLUME, "s"), Code.BUSY, "lost all its replicas");
    assertThat(it.status().problems().getFirst().message())
        .startsWith("1 extent cannot be read in data:");
    assertThat(it.status().publicProblems().getFirst().message())
        .contains("in some volumes or files:");
    it.cluster.kill(node);
    it.cluster.setDisks(node, List.of(disk));
    it.cluster.start(node);
    it.cluster.runUntil(
        "it is recovered", () -> it.extent(0).phase() == ExtentMetadata.Phase.CLOSED);
    assertThat(it.cluster.read(volume, 0, 1)).containsExactly(1);
    it.cluster.write(volume, 0, 1, 4);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aSilentDatanodeMayStillServeTheLastGatewaySoItTakesAnOperatorsWord(Random random)
      throws IOException {
    var it = scenario(random);
    var node = it.holder();
    it.cluster.partition(
        List.of(node, "gateway-1"),
        it.cluster.names().stream()
            .filter(name -> !List.of(node, "gateway-1").contains(name))
            .toList());

    assertRefused(
        () -> it.cluster.attach("gateway-2", VOLUME), Code.BUSY, "being written on " + node);
    it.cluster.await(it.startWrite(0, 2));
    assertThat(it.status().problems())
        .map(Problem::message)
        .anyMatch(line -> line.contains("no gateway can serve data"));
    assertThat(it.status().publicProblems())
        .map(Problem::message)
        .anyMatch(line -> line.contains("no gateway can serve some volumes or files;"));

    it.cluster.kill(node);
    it.cluster.call(salvage(it, false));

    assertFailsAlone(it, it.cluster.attach("gateway-2", VOLUME));
    it.cluster.network.heal();
    it.cluster.runUntil("the last gateway gives up", it.volume::hasEnded);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aDiscardedExtentReadsAsZeroesAndFreesItsDatanodeForRemoval(Random random)
      throws IOException {
    var it = scenario(random);
    var node = it.holder();
    it.cluster.write(it.volume, 0, 1, 2);
    it.cluster.kill(node);
    it.awaitDown(node);
    assertRefused(() -> it.cluster.call(salvage(it, true)), Code.REFUSED, "in use");
    var _ = it.volume.detach(); // which waits for a flush that cannot be made

    it.cluster.call(salvage(it, true));
    it.cluster.call(new ClusterAdminRequest.RemoveNode(node));

    var volume = it.cluster.attach("gateway-2", VOLUME);
    assertThat(it.cluster.read(volume, it.extentBytes - 1, 2)).containsExactly(0, 1);
    it.cluster.write(volume, 0, 1, 4);
    it.cluster.snapshot(VOLUME, "s");
    it.awaitFullyReplicated();
    it.cluster.run(seconds(1));
    assertThat(it.status().problems()).isEmpty();
  }

  @SeededTest(seeds = 3, nightly = 100)
  void nothingIsDiscardedThatHasComeBackOrIsOfASnapshot(Random random) throws IOException {
    var it = scenario(random);
    var node = it.holder();
    it.cluster.snapshot(VOLUME, "before");
    it.detach();
    it.cluster.kill(node);
    it.awaitDown(node);
    var salvage = salvage(it, true);
    assertThat(it.status().healing().unreadableVolumes()).containsExactly("before", VOLUME);
    assertRefused(
        () -> it.cluster.call(new ClusterAdminRequest.Salvage("before", salvage.pids(), true)),
        Code.INVALID,
        "is read-only");

    it.cluster.start(node);
    it.cluster.runUntil("it is up", () -> it.isUp(node));

    assertRefused(() -> it.cluster.call(salvage), Code.REFUSED, "may have a replica on " + node);
    it.assertFilled(it.cluster.attach("gateway-2", VOLUME), 1);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aRollbackWaitsUntilOpenExtentsAreFencedOrLost(Random random) throws IOException {
    var it = scenario(random);
    var node = it.holder();
    it.cluster.snapshot(VOLUME, "before");
    it.cluster.await(it.startWrite(0, 2));
    var isolated = List.of(node, "gateway-1");
    it.cluster.partition(
        isolated, it.cluster.names().stream().filter(name -> !isolated.contains(name)).toList());
    var rollback = new ClusterVolumeChange.Rollback(VOLUME, "before");

    assertRefused(() -> it.cluster.submit(rollback), Code.BUSY, "start " + node);
    it.cluster.await(it.startWrite(0, 3));

    it.cluster.kill(node);
    it.cluster.call(salvage(it, false));
    it.cluster.submit(rollback);
    it.cluster.network.heal();
    it.cluster.start(node);
    it.assertFilled(it.cluster.attach("gateway-2", VOLUME), 1);
  }

  private static ClusterScenario scenario(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL, 2, thin(1));
    assertThat(it.extent(1).current()).doesNotContain(it.holder());
    return it;
  }

  private static ClusterAdminRequest.Salvage salvage(ClusterScenario it, boolean discard)
      throws IOException {
    var lost = it.cluster.call(new ClusterAdminRequest.ListUnreadableExtents(VOLUME)).extents();
    assertThat(lost).singleElement().matches(extent -> extent.slot().index() == 0);
    return new ClusterAdminRequest.Salvage(VOLUME, List.of(lost.getFirst().slot().pid()), discard);
  }

  private static void assertFailsAlone(ClusterScenario it, AttachedVolume volume)
      throws IOException {
    long start = it.cluster.clock.nanos();
    assertRefused(() -> it.cluster.read(volume, 0, 1), Code.DAMAGED, "all replicas are lost");
    assertRefused(() -> it.cluster.write(volume, 0, 1, 3), Code.DAMAGED, "explain-salvage");
    it.cluster.write(volume, it.extentBytes, 1, 3);
    it.cluster.await(volume.flush());
    assertThat(it.cluster.read(volume, it.extentBytes, 2)).containsExactly(3, 1);
    assertThat(it.cluster.clock.nanos() - start).isLessThan(seconds(1).toNanos());
  }
}
