package io.lumeo.simulation;

import static io.lumeo.simulation.ClusterScenario.assertRefused;
import static io.lumeo.simulation.ClusterScenario.seconds;
import static io.lumeo.simulation.SimulatedCluster.thick;
import static io.lumeo.simulation.SimulatedCluster.thin;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.problem.Problem;
import io.lumeo.simulation.SimulatedCluster.Shape;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Tests maintenance, new nodes, rebalancing, decommissioning and removal in a running cluster.
class ClusterMembershipTest {
  @SeededTest(seeds = 3, nightly = 100)
  void aDatanodeInMaintenanceIsNotReplacedAndCatchesUpByWhatHasChanged(Random random)
      throws IOException {
    var it = new ClusterScenario(random);
    var node = it.holder();
    var located = it.allExtents().stream().map(ExtentMetadata::located).toList();
    it.cluster.call(new ClusterAdminRequest.SetMode(node, NodeMode.MAINTENANCE));
    assertThat(it.status(node).safeToStop()).isTrue();

    it.cluster.kill(node);
    it.assertFilled(it.volume, 1);
    it.cluster.await(it.startWrite(0, 2));
    it.cluster.run(seconds(30));

    assertThat(it.allExtents().stream().map(ExtentMetadata::located)).isEqualTo(located);
    assertThat(it.status().healing().waiting())
        .anyMatch(wait -> wait.reason().contains(node + " is down for maintenance"));

    it.cluster.start(node);
    it.cluster.runUntil("it is listed as up", () -> it.isUp(node));
    it.cluster.call(new ClusterAdminRequest.SetMode(node, NodeMode.IN_SERVICE));
    it.awaitFullyReplicated();

    assertThat(it.extent(0).current()).contains(node);
    assertThat(it.cluster.datanode(node).counters().syncedBytes()).isEqualTo(it.blockBytes);
    it.cluster.run(seconds(1));
    assertThat(it.status().problems()).isEmpty();
  }

  @SeededTest(seeds = 1)
  void maintenanceThatLastsAnHourNeedsTheOperator(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL.withNodes(1, 1, 1), 1, thin(1));
    it.detach();
    it.cluster.call(new ClusterAdminRequest.SetMode("datanode-1", NodeMode.MAINTENANCE));
    it.cluster.run(Duration.ofMinutes(55));
    assertThat(it.status().problems()).isEmpty();

    it.cluster.run(Duration.ofMinutes(10));

    assertThat(it.status().healing().overdueDatanodes()).containsExactly("datanode-1");
    assertThat(it.status().problems())
        .map(Problem::message)
        .singleElement()
        .asString()
        .contains("end-maintenance datanode-1");
    it.cluster.call(new ClusterAdminRequest.SetMode("datanode-1", NodeMode.IN_SERVICE));
    assertThat(it.status().problems()).isEmpty();
  }

  /// Whatever is admitted and called safe is stopped at once, and writes must go on.
  @SeededTest(seeds = 4, nightly = 100)
  void allNodesThatAreSafeToStopCanBeStoppedTogether(Random random) throws IOException {
    int count = 3 + random.nextInt(3);
    var it =
        new ClusterScenario(
            random, Shape.SMALL.withNodes(3, count, 1), 2, thin(2 + random.nextInt(2)));
    var nodes = new ArrayList<>(it.cluster.names(PeerIdentity.Role.DATANODE));
    Collections.shuffle(nodes, random);
    var admitted = new ArrayList<String>();
    for (var node : nodes) {
      try {
        it.cluster.call(new ClusterAdminRequest.SetMode(node, NodeMode.MAINTENANCE));
        admitted.add(node);
      } catch (ClusterException refused) {
        assertThat(refused).hasMessageContaining("too few replicas remain");
      }
    }
    assertThat(admitted).isNotEmpty().hasSizeLessThan(count);
    for (var node : admitted) {
      assertThat(it.status(node).safeToStop()).as(node).isTrue();
    }

    admitted.forEach(it.cluster::kill);

    it.assertFilled(it.volume, 1);
    it.cluster.await(it.startWrite(0, 2));
  }

  @SeededTest(seeds = 1, nightly = 10)
  void aDecommissionThatCannotFinishIsRefused(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL.withNodes(3, 3, 1), 2, thin(3));

    assertRefused(
        () ->
            it.cluster.call(new ClusterAdminRequest.SetMode(it.holder(), NodeMode.DECOMMISSIONING)),
        Code.REFUSED,
        "needs 3 datanodes, and 2 would remain");
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aDeadGatewayOutlivesTheLeaderUntilItIsRemoved(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL.withNodes(3, 3, 2), 1, thin(2));
    it.cluster.run(seconds(10));
    it.cluster.kill("gateway-2");
    it.cluster.run(seconds(10));
    var leader = Objects.requireNonNull(it.status().masters().leader());

    it.cluster.kill(leader);
    it.cluster.run(seconds(10));
    it.cluster.start(leader);
    it.cluster.run(seconds(10));

    assertThat(it.status().gateways())
        .map(each -> each.node() + " " + each.up())
        .containsExactly("gateway-1 true", "gateway-2 false");
    assertThat(it.status().problems())
        .map(Problem::message)
        .singleElement()
        .asString()
        .contains("gateway-2");
    it.cluster.call(new ClusterAdminRequest.RemoveNode("gateway-2"));
    it.cluster.run(seconds(10));
    assertThat(it.status().problems()).isEmpty();
  }

  @SeededTest(seeds = 3, nightly = 100)
  void replicasInOneZoneAreReportedAndSpreadWhenTheOtherReturns(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL.withNodes(3, 3, 1).withZones(2), 2, thin(2));
    it.cluster.snapshot(ClusterScenario.VOLUME, "before");
    it.cluster.await(it.startWrite(0, 2));
    var aloneInItsZone = "datanode-2";
    it.cluster.kill(aloneInItsZone);
    it.awaitDown(aloneInItsZone);
    it.awaitFullyReplicated();
    it.cluster.run(seconds(2));
    assertThat(it.status().problems())
        .map(Problem::message)
        .anyMatch(line -> line.startsWith("3 extents would lose two replicas if one zone"));

    it.cluster.start(aloneInItsZone);
    it.cluster.run(seconds(10));

    assertThat(it.allExtents())
        .allMatch(
            extent -> extent.current().size() == 2 && extent.current().contains(aloneInItsZone));
    assertThat(it.store(aloneInItsZone).usedBytes())
        .as("parent and child share")
        .isEqualTo(2L * it.extentBytes + it.blockBytes);
    assertThat(it.status().problems()).isEmpty();
    it.assertFilled(it.cluster.attach("gateway-1", "before"), 1);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void theOnlyHolderOfAnExtentIsNotSafeToStopAndCannotBeRemoved(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL, 1, thin(1));
    var node = it.holder();
    assertThat(it.status(node).safeToStop()).isFalse();

    it.cluster.kill(node);

    assertRefused(
        () -> it.cluster.call(new ClusterAdminRequest.RemoveNode(node)),
        Code.REFUSED,
        "only current replica");
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aRebalanceFillsANewDatanodeUntilAllAreEven(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL.withNodes(3, 3, 1), 24, thin(2));
    join(it, "datanode-4");
    it.cluster.run(seconds(10));
    assertThat(it.status("datanode-4").extents()).as("nothing moves without a request").isZero();

    it.cluster.call(new ClusterAdminRequest.Rebalance(true));
    it.cluster.runUntil("the rebalance ends", () -> !it.cluster.state().isRebalancing());

    var used = it.status().datanodes().stream().map(node -> node.space().usedBytes()).toList();
    assertThat(Collections.max(used) - Collections.min(used))
        .isLessThanOrEqualTo(Shape.SMALL.diskBytes() / 20);
    assertThat(used.stream().mapToLong(Long::longValue).sum()).isEqualTo(2L * 24 * it.extentBytes);
    it.assertFilled(it.volume, 1);
  }

  @SeededTest(seeds = 2, nightly = 100)
  void aRebalanceMovesWhatIsReservedAndWasNeverWritten(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL.withNodes(3, 3, 1), 1, thin(2));
    it.cluster.create("unwritten", 24, thick(2));
    join(it, "datanode-4");
    it.cluster.call(new ClusterAdminRequest.ScanSpace());
    long allocated = it.status().space().allocatedBytes();

    it.cluster.call(new ClusterAdminRequest.Rebalance(true));
    it.cluster.runUntil("the rebalance ends", () -> !it.cluster.state().isRebalancing());

    var each = it.status().datanodes().stream().map(node -> node.space().allocatedBytes()).toList();
    assertThat(Collections.max(each) - Collections.min(each))
        .isLessThanOrEqualTo(Shape.SMALL.diskBytes() / 20);
    assertThat(it.status().space().allocatedBytes()).isEqualTo(allocated);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aRebalanceShowsItsProgressAndCanBeStopped(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL.withNodes(3, 3, 1), 24, thin(2));
    it.detach();
    join(it, "datanode-4");
    it.cluster.call(new ClusterAdminRequest.LimitRepair(it.blockBytes));
    it.cluster.call(new ClusterAdminRequest.Rebalance(true));
    it.cluster.run(seconds(4));
    assertThat(it.status().healing().copies())
        .singleElement()
        .matches(copy ->
            copy.purpose().equals("rebalance")
                && copy.copiedBytes() > 0
                && copy.remainingBytes() > 0);

    it.cluster.call(new ClusterAdminRequest.Rebalance(false));
    it.cluster.run(seconds(10));

    assertThat(it.status().healing().copies()).isEmpty();
    assertThat(it.status("datanode-4").extents()).isZero();
    assertThat(it.store("datanode-4").usedBytes()).isZero();
  }

  /// With this seed the rebalance starts before the datanodes have reported the writes.
  @Test
  void aRebalanceDoesNotEndOnStaleUsageReports() throws IOException {
    aRebalanceShowsItsProgressAndCanBeStopped(new Random(705276207832L));
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aRebalanceKeepsWhatSnapshotsShare(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL.withNodes(3, 2, 1), 12, thin(2));
    it.cluster.snapshot(ClusterScenario.VOLUME, "before");
    for (int slot = 0; slot < it.extents; slot++) {
      it.cluster.await(it.startWrite(slot, 2));
    }
    it.cluster.call(new ClusterAdminRequest.ScanSpace());
    long used = it.status().space().usedBytes();
    join(it, "datanode-3");

    it.cluster.call(new ClusterAdminRequest.Rebalance(true));
    it.cluster.runUntil("the rebalance ends", () -> !it.cluster.state().isRebalancing());

    assertThat(it.status("datanode-3").extents()).isPositive();
    assertThat(it.status().space().usedBytes()).isEqualTo(used);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aDecommissionReportsItsBlockerAndFinishesOnceItIsFixed(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL.withNodes(3, 3, 1), 4, thick(3));
    it.cluster.create("unwritten", 2, thick(3));
    join(it, "datanode-4");
    it.cluster.kill("datanode-4");
    it.awaitDown("datanode-4");
    it.cluster.call(new ClusterAdminRequest.SetMode("datanode-1", NodeMode.DECOMMISSIONING));
    it.cluster.run(seconds(10));

    assertThat(it.status("datanode-1").remainingExtents()).isEqualTo(6);
    assertThat(it.status().healing().waiting())
        .singleElement()
        .matches(wait -> wait.reason().contains("add a datanode"));

    join(it, "datanode-4");
    it.fill(2);
    it.cluster.runUntil(
        "it is empty", () -> it.cluster.state().extentsOn("datanode-1", 0, 1).isEmpty());
    assertThat(it.status().problems())
        .map(Problem::message)
        .contains("datanode datanode-1 is decommissioned; stop the datanode and remove it");
    assertRefused(
        () -> it.cluster.call(new ClusterAdminRequest.RemoveNode("datanode-1")),
        Code.REFUSED,
        "is still running");

    it.cluster.kill("datanode-1");
    it.cluster.call(new ClusterAdminRequest.RemoveNode("datanode-1"));

    assertThat(it.status().datanodes()).hasSize(3);
    assertThat(it.status().healing().degraded()).isZero();
    it.assertFilled(it.volume, 2);
  }

  @SeededTest(seeds = 1)
  void aDecommissionReportsAReservationThatFitsNoPerformanceTier(Random random) throws IOException {
    long tierBytes = 4L * Shape.SMALL.geometry().extentBytes();
    var it =
        new ClusterScenario(random, Shape.SMALL.withNodes(1, 2, 1).withTier(tierBytes), 1, thin(1));
    it.cluster.create("unwritten", 4, new ClusterVolumeChange.Options(1, 1, false, null, true));
    it.cluster.call(new ClusterAdminRequest.SetMode("datanode-1", NodeMode.DECOMMISSIONING));
    it.cluster.run(seconds(20));

    assertThat(it.status("datanode-1").remainingExtents()).isEqualTo(1);
    assertThat(it.status().healing().waiting())
        .singleElement()
        .matches(wait -> wait.extents() == 1 && wait.reason().contains("add a fast disk"));

    it.cluster.tier("datanode-2").orElseThrow().setCapacity(2 * tierBytes);
    it.cluster.runUntil(
        "it is empty", () -> it.cluster.state().extentsOn("datanode-1", 0, 1).isEmpty());
    assertThat(it.status().healing().waiting()).isEmpty();
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aDatanodeThatTakesOverAnAddressDoesNotPassForTheOneThatHadIt(Random random)
      throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL.withNodes(3, 3, 1), 4, thin(3));

    it.cluster.kill("datanode-1");
    it.cluster.start("datanode-4", "datanode-1");
    it.awaitDown("datanode-1");
    it.fill(2);
    it.awaitFullyReplicated();
    it.cluster.call(new ClusterAdminRequest.RemoveNode("datanode-1"));

    assertThat(it.allExtents()).allMatch(extent -> extent.current().contains("datanode-4"));
    it.assertFilled(it.volume, 2);
  }

  @SeededTest(seeds = 1)
  void aTokenThatWouldOutlastTheCalendarIsRefused(Random random) {
    var cluster = new SimulatedCluster(random, Shape.SMALL);
    var forEver = Duration.ofSeconds(Long.MAX_VALUE);

    assertRefused(
        () ->
            cluster.call(
                new ClusterAdminRequest.AddToken("secret", PeerIdentity.Role.DATANODE, forEver)),
        Code.INVALID,
        "at most");
  }

  @SeededTest(seeds = 3, nightly = 100)
  void allMastersAreReplacedWhileAVolumeIsWritten(Random random) throws IOException {
    var it = new ClusterScenario(random);

    for (int old = 1; old <= 3; old++) {
      var added = "master-" + (old + 3);
      it.cluster.start(added);
      it.cluster.call(new ClusterAdminRequest.AddMaster(SimulatedCluster.member(added)));
      it.cluster.run(seconds(2));
      it.cluster.call(new ClusterAdminRequest.RemoveMaster("master-" + old));
      it.cluster.kill("master-" + old);
      it.cluster.snapshot(ClusterScenario.VOLUME, "snapshot-" + old);
      it.fill(old + 1);
    }

    assertThat(it.status().masters().members())
        .extracting(ReplicatedLog.RaftMember::node)
        .containsExactly("master-4", "master-5", "master-6");
    it.assertFilled(it.volume, 4);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void noSecondMasterIsTakenOutWhileOneIsAway(Random random) throws IOException {
    var it = new ClusterScenario(random);
    var away = it.followers().getFirst();
    var other = it.followers().getLast();
    it.cluster.kill(away);

    assertRefused(
        () -> it.cluster.call(new ClusterAdminRequest.RemoveMaster(other)),
        Code.REFUSED,
        away + " is unreachable");
    assertThat(it.status().problems())
        .map(Problem::message)
        .singleElement()
        .asString()
        .startsWith("master " + away + " is not responding");

    it.cluster.call(new ClusterAdminRequest.RemoveMaster(away));
    it.cluster.call(new ClusterAdminRequest.RemoveMaster(other));
    var last = it.cluster.leader();
    assertRefused(
        () -> it.cluster.call(new ClusterAdminRequest.RemoveMaster(last)),
        Code.REFUSED,
        "only master");
  }

  @SeededTest(seeds = 1)
  void aTokenLetsOneNodeJoinOnce(Random random) throws IOException {
    var cluster = new SimulatedCluster(random, Shape.SMALL);
    cluster.call(
        new ClusterAdminRequest.AddToken(
            "secret", PeerIdentity.Role.DATANODE, Duration.ofHours(1)));
    var leader = cluster.master(cluster.leader());
    var first = new PeerIdentity(PeerIdentity.Role.DATANODE, "first");

    cluster.await(leader.redeemToken("secret", first, "key"));
    cluster.await(leader.redeemToken("secret", first, "key"));

    var second = new PeerIdentity(PeerIdentity.Role.DATANODE, "second");
    assertRefused(
        () -> cluster.await(leader.redeemToken("secret", second, "key")),
        Code.DENIED,
        "already been used");
  }

  private static void join(ClusterScenario it, String datanode) {
    it.cluster.start(datanode);
    it.cluster.runUntil(datanode + " is listed", () -> it.isUp(datanode));
  }
}
