package io.lumeo.simulation;

import static io.lumeo.simulation.ClusterScenario.seconds;
import static io.lumeo.simulation.SimulatedCluster.thin;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.datanode.Datanode;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubAction;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.problem.Problem;
import io.lumeo.simulation.SimulatedCluster.Shape;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.Slow;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/// Tests the handling of datanode, disk and block failures, in simulated time.
class DatanodeFailuresTest {
  @SeededTest(seeds = 5, nightly = 100)
  void aDeadDatanodeIsSuspectedAfterThreeSecondsAndReplacedAfterFive(Random random)
      throws IOException {
    var it = new ClusterScenario(random);
    var node = it.holder();
    var pings = it.watch(DatanodeRequest.Ping.class);

    it.cluster.isolate(node);
    it.cluster.run(seconds(2.3));
    assertThat(pings).isEmpty();
    it.cluster.run(seconds(1.2));
    assertThat(pings)
        .as("probed through another datanode")
        .anyMatch(ping -> node.equals(ping.getValue().other()));
    assertThat(it.isUp(node)).isTrue();
    it.cluster.run(seconds(1.75));
    assertThat(it.isUp(node)).isFalse();

    assertThat(it.awaitFullyReplicated()).isLessThan(seconds(5));
    assertThat(it.allExtents())
        .allMatch(extent -> extent.current().size() == 3 && !extent.located().contains(node));
    assertThat(it.status().problems())
        .map(Problem::message)
        .containsExactly("datanode " + node + " is down; start or remove the datanode");
    assertThat(it.cluster.master(it.cluster.leader()).metrics().heartbeatFailureRatio())
        .isGreaterThan(0.05);
    it.assertFilled(it.volume, 1);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void lateHeartbeatsStartNoRepair(Random random) throws IOException {
    var it = new ClusterScenario(random);
    var node = it.holder();
    var syncs = it.watch(DatanodeRequest.Resync.class);

    it.cluster.pause(node);
    it.cluster.run(seconds(3.5));
    it.cluster.resume(node);

    assertThat(it.cluster.runUntil(() -> !it.isUp(node), seconds(10))).isFalse();
    assertThat(syncs).isEmpty();
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aDatanodeThatOnlyTheLeaderCannotReachIsNotDeclaredDown(Random random) throws IOException {
    var it = new ClusterScenario(random);
    var node = it.holder();

    it.cluster.partition(List.of(node), List.of(it.cluster.leader()));

    assertThat(it.cluster.runUntil(() -> !it.isUp(node), seconds(20))).isFalse();
    assertThat(it.status().problems())
        .map(Problem::message)
        .singleElement()
        .asString()
        .contains("heartbeats of datanode " + node);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aDatanodeThatComesBackAfterItWasReplacedIsEmptied(Random random) throws IOException {
    var it = new ClusterScenario(random);
    var node = it.holder();
    it.cluster.kill(node);
    it.awaitDown(node);
    it.awaitFullyReplicated();

    it.cluster.start(node);

    it.cluster.runUntil("its garbage is gone", () -> it.store(node).usedBytes() == 0);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void theMostEndangeredExtentsAreRepairedFirst(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL.withNodes(3, 3, 1), 8, thin(3));
    it.cluster.create("fragile", 6, thin(2));
    var fragile = it.cluster.attach("gateway-1", "fragile");
    it.cluster.write(fragile, 0, 6 * it.extentBytes, 1);
    it.cluster.await(fragile.detach());
    it.detach();
    it.cluster.start("datanode-4");
    var endangered =
        it.cluster.state().extentsOn("datanode-1", 0, 100).stream()
            .filter(extent -> extent.replicas() == 2)
            .map(ExtentMetadata::pid)
            .toList();
    var syncs = it.watch(DatanodeRequest.Resync.class);

    it.cluster.kill("datanode-1");
    it.awaitDown("datanode-1");
    it.awaitFullyReplicated();

    var order = syncs.stream().map(sync -> sync.getValue().pid()).distinct().toList();
    assertThat(endangered).isNotEmpty().contains(order.getFirst());
    assertThat(order.subList(0, 4)).containsAnyElementsOf(endangered);
    assertThat(syncs)
        .as("from several sources")
        .anyMatch(sync -> sync.getValue().sources().size() == 2);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aFullTargetKeepsNoPartialReplicaAndRepairResumesWithFreeSpace(Random random)
      throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL.withNodes(3, 3, 1), 1, thin(3));
    it.detach();
    it.cluster.start("datanode-4");
    it.cluster.kill("datanode-1");
    var syncs = new AtomicInteger();
    it.cluster.intercept((from, to, request, service) -> {
      if (request instanceof DatanodeRequest.Resync && syncs.incrementAndGet() == 1) {
        it.store(to).setCapacity(3L * it.blockBytes);
      }
      return service.handle(from, request);
    });

    it.cluster.run(seconds(15));

    assertThat(it.store("datanode-4").usedBytes()).isZero();
    assertThat(it.status().problems())
        .map(Problem::message)
        .anyMatch(line -> line.contains("add a disk or a datanode"));

    it.store("datanode-4").setCapacity(Shape.SMALL.diskBytes());
    it.awaitFullyReplicated();
  }

  @SeededTest(seeds = 3, nightly = 100)
  void repairKeepsToItsLimit(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL, 1, thin(3));
    it.detach();
    it.cluster.call(new ClusterAdminRequest.LimitRepair(it.blockBytes));
    var node = it.holder();

    it.cluster.kill(node);
    it.awaitDown(node);

    assertThat(it.awaitFullyReplicated()).as("eight blocks").isBetween(seconds(6), seconds(11));
  }

  @SeededTest(seeds = 3, nightly = 100)
  void repairKeepsWhatSnapshotsShare(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL, 1, thin(3));
    for (int round = 2; round < 6; round++) {
      it.cluster.snapshot(ClusterScenario.VOLUME, "snapshot-" + round);
      it.cluster.await(it.startWrite(0, round));
    }
    var node = it.holder();

    it.cluster.kill(node);
    it.awaitDown(node);
    it.awaitFullyReplicated();

    assertThat(it.extent(0).current())
        .allMatch(holder -> it.store(holder).usedBytes() == it.extentBytes + 4L * it.blockBytes);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void anExtentIsRepairedWhileItIsWrittenWithoutPause(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL, 1, thin(3));
    var node = it.holder();
    var syncs = it.watch(DatanodeRequest.Resync.class);
    it.cluster.kill(node);

    int value = 2;
    for (long end = it.cluster.clock.nanos() + seconds(8).toNanos();
        it.cluster.clock.nanos() < end; ) {
      it.fill(++value);
      it.cluster.run(Duration.ofMillis(10));
    }

    assertThat(it.extent(0).current()).hasSize(3).doesNotContain(node);
    assertThat(syncs.getFirst().getValue().mode()).isEqualTo(DatanodeRequest.ResyncMode.PRECOPY);
    var newcomer = syncs.getFirst().getKey();
    it.extent(0).current().stream()
        .filter(other -> !other.equals(newcomer))
        .forEach(it.cluster::kill);
    it.assertFilled(it.volume, value);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aReplicaThatKeepsFallingBehindIsReplaced(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL, 1, thin(3));
    var node = it.holder();
    it.cluster.partition(List.of("gateway-1"), List.of(node));

    for (int value = 2; value < 20; value++) {
      it.fill(value);
      it.cluster.run(seconds(1));
    }

    assertThat(it.extent(0).current()).hasSize(3).doesNotContain(node);
  }

  @Test
  @Slow
  void thousandsOfReplicasAreReportedRepairedAndCollectedInPages() throws IOException {
    var shape = new Shape(new ExtentGeometry(16, 1), 3, 3, 1, 1, 1 << 20);
    var it = new ClusterScenario(new Random(1), shape, 1, thin(3));
    it.cluster.create("large", 2100, thin(3));
    var large = it.cluster.attach("gateway-1", "large");
    it.cluster.write(large, 0, 2100 * 16, 1);
    it.cluster.await(large.detach());

    it.cluster.kill("datanode-1");
    it.cluster.replaceDisk("datanode-1", 0);
    it.cluster.kill(it.cluster.leader());
    it.cluster.start("datanode-1");
    it.cluster.runUntil("it is filled", () -> it.store("datanode-1").usedBytes() == 2101 * 16);
    it.awaitFullyReplicated();
    it.cluster.submit(new ClusterVolumeChange.Delete("large"));

    it.cluster.runUntil(
        "all space is free", () -> it.cluster.state().space().allocatedBytes() == 3 * 16);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void withTooFewReplicasWritesWaitForRepairIfTheVolumeSaysSo(Random random) throws IOException {
    var it =
        new ClusterScenario(
            random, Shape.SMALL, 1, new ClusterVolumeChange.Options(2, 2, false, null, false));
    var node = it.holder();
    it.cluster.write(it.volume, it.blockBytes, it.blockBytes, 7);

    it.cluster.kill(node);
    it.cluster.await(it.startWrite(0, 2));

    assertThat(it.extent(0).current()).hasSize(2).doesNotContain(node);
    assertThat(it.cluster.read(it.volume, it.blockBytes - 1, 2)).containsExactly(2, 7);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void anOutageOfAllReplicasIsReportedAndEndsWhenOneReturns(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL, 1, thin(2));
    var holders = it.extent(0).current();
    holders.forEach(it.cluster::kill);
    var write = it.startWrite(0, 2);
    it.cluster.run(seconds(10));

    assertThat(it.status().healing().unavailable()).isOne();
    assertThat(it.status().problems().getFirst().message()).startsWith("1 extent cannot be read");
    assertThat(write).isNotDone();

    it.cluster.start(holders.getLast());
    it.cluster.await(write);
    it.awaitFullyReplicated();
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aFlippedBitIsFoundByTheScrubRepairedAndReported(Random random) throws IOException {
    var it = new ClusterScenario(random);
    var node = it.holder();
    long pid = it.extent(0).pid();
    it.store(node).flip(pid, 3);

    it.cluster.call(new ClusterAdminRequest.ScrubNode(node, ScrubAction.START));
    it.cluster.runUntil("it is repaired", () -> it.store(node).damagedBlocks(pid).isEmpty());
    it.cluster.run(seconds(2));

    assertThat(it.status().healing().repairedReplicas()).isOne();
    assertThat(it.status().healing().damaged()).isZero();
    assertThat(it.cluster.datanode(node).counters().syncedBytes()).isEqualTo(it.blockBytes);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aFlippedBitIsFoundByAReadAndRepairedAutomatically(Random random) throws IOException {
    var near = new ClusterVolumeChange.Options(3, 1, false, "datanode-1", false);
    var it = new ClusterScenario(random, Shape.SMALL, 1, near);
    long pid = it.extent(0).pid();
    it.store("datanode-1").flip(pid, 3);

    it.assertFilled(it.volume, 1);

    it.cluster.runUntil(
        "it is repaired", () -> it.store("datanode-1").damagedBlocks(pid).isEmpty());
  }

  @SeededTest(seeds = 3, nightly = 100)
  void damageWithoutAnotherReplicaNeedsTheOperatorUntilItIsOverwritten(Random random)
      throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL, 1, thin(1));
    it.store(it.holder()).flip(it.extent(0).pid(), 3);
    it.cluster.call(new ClusterAdminRequest.ScrubNode(it.holder(), ScrubAction.START));
    it.cluster.run(seconds(5));

    assertThat(it.status().healing().damaged()).isOne();
    assertThat(it.status().problems())
        .map(Problem::message)
        .singleElement()
        .asString()
        .contains("is damaged");

    it.fill(2);
    it.cluster.run(seconds(10));
    assertThat(it.status().problems()).isEmpty();
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aDatanodeThatReturnsWithAnEmptyDiskIsFilledAgain(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL.withNodes(3, 3, 1), 4, thin(3));
    it.detach();

    it.cluster.kill("datanode-1");
    it.cluster.replaceDisk("datanode-1", 0);
    it.cluster.start("datanode-1");

    it.cluster.runUntil(
        "it is filled", () -> it.store("datanode-1").usedBytes() == 4L * it.extentBytes);
    it.awaitFullyReplicated();
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aDiskThatIsPutBackFromABackupIsRecognizedAndBroughtUpToDate(Random random)
      throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL.withNodes(3, 3, 1), 1, thin(3));
    var backup = new Datanode.Disk("disk-1", false, it.store("datanode-1"));
    it.cluster.kill("datanode-1");
    it.cluster.replaceDisk("datanode-1", 0);
    it.cluster.start("datanode-1");
    it.fill(2);
    it.awaitFullyReplicated();
    it.detach();

    it.cluster.kill("datanode-1");
    it.cluster.setDisks("datanode-1", List.of(backup));
    it.cluster.start("datanode-1");

    var again = it.cluster.attach("gateway-1", ClusterScenario.VOLUME);
    it.assertFilled(again, 2);
    it.cluster.run(seconds(5));
    it.cluster.kill("datanode-2");
    it.cluster.kill("datanode-3");
    it.assertFilled(again, 2);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aMissingReplicaIsNotEvictedWhileItMayBeTheOnlyCopy(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL, 1, thin(2));
    it.detach();
    var holders = it.extent(0).current();
    var node = holders.getFirst();
    var disk = new Datanode.Disk("disk-1", false, it.store(node));
    holders.forEach(it.cluster::kill);
    it.cluster.replaceDisk(node, 0);
    it.cluster.start(node);
    it.cluster.run(seconds(15));
    assertThat(it.status().healing().unavailable()).isOne();

    it.cluster.kill(node);
    it.cluster.setDisks(node, List.of(disk));
    it.cluster.start(node);
    it.awaitFullyReplicated();

    it.assertFilled(it.cluster.attach("gateway-1", ClusterScenario.VOLUME), 1);
  }
}
