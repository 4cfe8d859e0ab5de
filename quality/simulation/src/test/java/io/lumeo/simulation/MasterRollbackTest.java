package io.lumeo.simulation;

import static io.lumeo.simulation.ClusterScenario.assertRefused;
import static io.lumeo.simulation.ClusterScenario.seconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.problem.ProblemCode;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/// Masters whose directories are replaced by earlier copies.
class MasterRollbackTest {
  @SeededTest(seeds = 3, nightly = 100)
  void aRollbackIsDetectedAfterTheLogAndTheTermHaveGrownPastIt(Random random) throws IOException {
    var it = new ClusterScenario(random);
    var cluster = it.cluster;
    cluster.snapshot(ClusterScenario.VOLUME, "ones");
    cluster.kill("datanode-4");
    int entries = cluster.log.size();
    it.fill(2);
    cluster.run(seconds(2));
    long lastDecision = cluster.state().lastCommandIndex();
    var witnesses = List.of("datanode-1", "datanode-2", "datanode-3");
    witnesses.forEach(cluster::kill);

    cluster.rollBackMasters(entries);
    cluster.start("datanode-4");
    for (int i = 0; cluster.state().lastCommandIndex() <= lastDecision; i++) {
      cluster.call(
          new ClusterAdminRequest.AddToken("token-" + i, PeerIdentity.Role.GATEWAY, seconds(60)));
      cluster.log.depose();
    }
    assertThat(it.status().haltReason())
        .contains(ClusterProblemFactory.historyUnconfirmed(String.join(", ", witnesses)));
    assertThatThrownBy(() -> cluster.attach("gateway-2", "ones"))
        .isInstanceOf(ClusterException.class);

    var deletions = it.watch(DatanodeRequest.DeleteReplicas.class);
    witnesses.forEach(cluster::start);
    cluster.run(seconds(30));
    assertRefused(
        () -> cluster.attach("gateway-2", ClusterScenario.VOLUME), Code.FAILED, "rolled back");
    assertRefused(
        () -> cluster.call(new ClusterFileRequest.Head("file")), Code.FAILED, "rolled back");
    assertRefused(() -> cluster.backUp("old", false), Code.FAILED, "rolled back");
    assertThat(deletions).isEmpty();

    cluster.restore(cluster.export());
    cluster.runUntil("the masters are restored", () -> cluster.state().isRestored());
    it.assertFilled(cluster.attach("gateway-2", ClusterScenario.VOLUME), 2);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aLostChangeOfMetadataAloneIsDetectedAndRemembered(Random random) throws IOException {
    var it = new ClusterScenario(random);
    it.detach();
    it.cluster.run(seconds(20));
    int entries = it.cluster.log.size();
    it.cluster.snapshot(ClusterScenario.VOLUME, "lost");
    it.cluster.run(seconds(2));

    it.cluster.rollBackMasters(entries);
    assertThat(it.status().problem(ProblemCode.ROLLBACK_DETECTED)).isPresent();

    it.cluster.names(PeerIdentity.Role.DATANODE).forEach(it.cluster::kill);
    it.cluster.names(PeerIdentity.Role.MASTER).forEach(it.cluster::restart);
    assertThat(it.status().problem(ProblemCode.ROLLBACK_DETECTED)).isPresent();
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aWitnessThatWasGivenUpHaltsTheClusterBeforeItsReplicasAreDeleted(Random random)
      throws IOException {
    var it = new ClusterScenario(random);
    var cluster = it.cluster;
    cluster.kill("datanode-4");
    int entries = cluster.log.size();
    it.fill(2);
    cluster.run(seconds(2));
    var witnesses = List.of("datanode-1", "datanode-2", "datanode-3");
    witnesses.forEach(cluster::kill);
    cluster.rollBackMasters(entries);
    cluster.start("datanode-4");
    for (var node : witnesses) {
      cluster.call(new ClusterAdminRequest.SetMode(node, NodeMode.DECOMMISSIONING));
    }
    cluster.create("served", 1, SimulatedCluster.thin(1));
    cluster.run(seconds(30));

    var deletions = it.watch(DatanodeRequest.DeleteReplicas.class);
    cluster.start("datanode-1");
    cluster.run(seconds(30));

    assertThat(it.status().haltReason())
        .contains(ClusterProblemFactory.rollbackDetected("datanode-1"));
    assertThat(deletions).isEmpty();
  }

  /// Masters that are resumed with their memory find that a datanode process which they trust has
  /// gone on without them. Its heartbeat arrives before the periodic comparison ends.
  @SeededTest(seeds = 3, nightly = 100)
  void anEarlierComparisonDoesNotPermitDeletingNewReplicas(Random random) throws IOException {
    var it = new ClusterScenario(random);
    var cluster = it.cluster;
    it.detach();
    cluster.run(seconds(5));
    var compared = new CompletableFuture<Ack>();
    var deletions = new ArrayList<ClusterRequest<?>>();
    cluster.intercept((from, _, request, service) -> {
      if (request instanceof DatanodeRequest.DeleteReplicas) {
        deletions.add(request);
      }
      return request instanceof DatanodeRequest.CheckHistory
          ? compared.thenCompose(_ -> service.handle(from, request).thenApply(Record.class::cast))
          : service.handle(from, request);
    });

    long lost = cluster.state().lastCommandIndex() + 1;
    var master = new PeerIdentity(PeerIdentity.Role.MASTER, cluster.leader());
    var moved = it.extent(0);
    var target =
        cluster.names(PeerIdentity.Role.DATANODE).stream()
            .filter(node -> !moved.current().contains(node))
            .findFirst()
            .orElseThrow();
    var datanode = cluster.datanode(target);
    var preparation =
        new DatanodeRequest.PrepareEntry(
            moved.pid(), lost, 0, 0, 0, true, false, DatanodeRequest.SessionMode.FRESH);
    var newReplica = new DatanodeRequest.PrepareReplicas(List.of(preparation));
    cluster.await(datanode.handle(master, newReplica));
    cluster.await(datanode.handle(master, new DatanodeRequest.CheckHistory(target, lost)));
    cluster.run(seconds(2));
    compared.complete(Ack.OK);
    cluster.run(seconds(5));

    assertThat(deletions).isEmpty();
    assertThat(it.status().haltReason()).contains(ClusterProblemFactory.rollbackDetected(target));
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aFollowerTakesOverWithoutWaitingForTheDatanodes(Random random) throws IOException {
    var it = new ClusterScenario(random);
    it.cluster.run(seconds(3));

    List.of("datanode-1", "datanode-2", it.cluster.leader()).forEach(it.cluster::kill);

    assertThat(it.status().haltReason()).isEmpty();
  }
}
