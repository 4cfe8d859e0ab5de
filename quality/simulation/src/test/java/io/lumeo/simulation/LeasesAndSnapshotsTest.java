package io.lumeo.simulation;

import static io.lumeo.simulation.ClusterScenario.assertRefused;
import static io.lumeo.simulation.ClusterScenario.seconds;
import static io.lumeo.simulation.SimulatedCluster.thin;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.GatewayRequest;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.problem.Problem;
import io.lumeo.simulation.SimulatedCluster.Shape;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/// How the leader gets gateways out of the way: for a successor, a snapshot or a deletion.
class LeasesAndSnapshotsTest {
  @SeededTest(seeds = 3, nightly = 100)
  void theLeaseOfADeadGatewayIsWaitedOutAndThenTakenOver(Random random) throws IOException {
    var it = new ClusterScenario(random);
    it.cluster.write(it.volume, 0, 4 * it.extentBytes, 2);
    it.cluster.kill("gateway-1");

    var successor = it.cluster.gateway("gateway-2").attachAsync(ClusterScenario.VOLUME);

    assertThat(it.cluster.runUntil("it is attached", successor::isDone))
        .isBetween(seconds(3), seconds(5.5));
    it.assertFilled(it.cluster.await(successor), 2);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aNewLeaderWaitsTheFullTime(Random random) throws IOException {
    var it = new ClusterScenario(random);
    it.cluster.kill("gateway-1");
    it.cluster.run(seconds(2));

    it.cluster.kill(it.cluster.leader());
    it.cluster.leader();

    assertThat(it.cluster.runUntil("it ends", () -> it.cluster.state().leases().isEmpty()))
        .isGreaterThan(seconds(3.3));
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aSnapshotWaitsForASilentGatewayToLoseItsLease(Random random) throws IOException {
    var it = new ClusterScenario(random);
    it.cluster.pause("gateway-1");

    it.cluster.snapshot(ClusterScenario.VOLUME, "snapshot");

    assertThat(it.cluster.state().leases()).isEmpty();
    it.assertFilled(it.cluster.attach("gateway-2", "snapshot"), 1);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aGatewayThatRenewsButNeverAnswersLosesItsLeaseToo(Random random) throws IOException {
    var it = new ClusterScenario(random);
    it.cluster.intercept((from, _, request, service) ->
        request instanceof GatewayRequest<?>
            ? new CompletableFuture<Ack>()
            : service.handle(from, request));

    it.cluster.snapshot(ClusterScenario.VOLUME, "snapshot");

    // It may have resumed under a new lease, since the volume was uncontested.
    assertThat(it.cluster.state().leases())
        .noneMatch(holder -> holder.lease().equals(it.volume.lease()));
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aSnapshotHasWhatWasWrittenBeforeItAndTakesMilliseconds(Random random) throws IOException {
    var it = new ClusterScenario(random);
    it.cluster.write(it.volume, 0, 4 * it.extentBytes, 2);
    long begin = it.cluster.clock.nanos();

    it.cluster.snapshot(ClusterScenario.VOLUME, "snapshot");

    assertThat(Duration.ofNanos(it.cluster.clock.nanos() - begin)).isLessThan(seconds(0.25));
    it.fill(3);
    it.assertFilled(it.cluster.attach("gateway-2", "snapshot"), 2);
    it.assertFilled(it.volume, 3);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void anExtentThatALateRequestOpenedDoesNotBlockSnapshots(Random random) throws IOException {
    var it = new ClusterScenario(random);
    it.cluster.snapshot(ClusterScenario.VOLUME, "first");
    it.cluster.call(new MasterRequest.OpenSlot(it.volume.lease(), 0, 0, List.of()));

    it.cluster.snapshot(ClusterScenario.VOLUME, "second");

    it.fill(2);
    it.assertFilled(it.cluster.attach("gateway-2", "second"), 1);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aVolumeWhoseDatanodesAreGoneHasNoSnapshotButCanBeDeleted(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL, 1, thin(1));
    var node = it.holder();
    it.cluster.kill(node);
    it.cluster.kill("gateway-1");

    assertRefused(
        () -> it.cluster.snapshot(ClusterScenario.VOLUME, "snapshot"), Code.BUSY, "start " + node);
    assertThat(it.status().problems())
        .map(Problem::message)
        .anyMatch(line -> line.contains("cannot be recovered"));

    it.cluster.submit(new ClusterVolumeChange.Delete(ClusterScenario.VOLUME));
    it.cluster.call(new ClusterAdminRequest.RemoveNode(node));
    it.cluster.run(seconds(1));
    assertThat(it.status().problems())
        .map(Problem::message)
        .containsExactly("gateway gateway-1 is down; start or remove the gateway");
  }

  @SeededTest(seeds = 3, nightly = 100)
  void onlyAnUnusedVolumeIsDeletedAndItsSpaceIsReclaimed(Random random) throws IOException {
    var it = new ClusterScenario(random);
    var delete = new ClusterVolumeChange.Delete(ClusterScenario.VOLUME);
    assertRefused(() -> it.cluster.submit(delete), Code.REFUSED, "in use at gateway gateway-1");

    it.cluster.kill("gateway-1");
    it.cluster.submit(delete);

    it.cluster.runUntil(
        "all space is free", () -> it.cluster.state().space().allocatedBytes() == 0);
    assertThat(it.cluster.names(PeerIdentity.Role.DATANODE))
        .allMatch(node -> it.store(node).usedBytes() == 0);
  }
}
