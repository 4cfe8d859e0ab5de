package io.lumeo.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// How a leader confirms that it leads before it answers, and what that costs.
class LinearizableReadsTest {
  private static final ClusterFileRequest.Head READ = new ClusterFileRequest.Head("file");

  @SeededTest(seeds = 6, nightly = 500)
  void noMasterGivesAnOlderVersionThanWasKnownWhenItWasAsked(Random random) {
    assertThat(new LinearizableReadSimulation(random).run()).as("answers").isPositive();
  }

  @SeededTest(seeds = 3, nightly = 100)
  void readsWriteNothingToTheLogAlsoWhileAFollowerIsDead(Random random) throws IOException {
    var cluster = masters(random, 3);
    for (var follower : followers(cluster)) {
      cluster.kill(follower);
      cluster.call(READ); // it may find out
      int before = cluster.log.confirmations();

      for (int read = 0; read < 10; read++) {
        cluster.call(READ);
      }

      assertThat(cluster.log.confirmations()).isEqualTo(before);
      cluster.start(follower);
      cluster.run(Duration.ofSeconds(3));
    }
  }

  @SeededTest(seeds = 1, nightly = 100)
  void readsThatArriveDuringARoundShareTheNextWhichAsksOnlyAMajority(Random random)
      throws IOException {
    var cluster = masters(random, 5);
    var asked = new ArrayList<String>();
    cluster.intercept((from, to, request, service) -> {
      asked.add(to);
      return service.handle(from, request);
    });

    var reads = Stream.generate(() -> atLeader(cluster)).limit(100).toList();

    for (var read : reads) {
      cluster.await(read);
    }
    cluster.run(Duration.ofMillis(10));
    assertThat(asked).hasSize(4 + 2);
  }

  @SeededTest(seeds = 1, nightly = 100)
  void theLogConfirmsIfOlderFollowersRejectTheProbe(Random random) throws IOException {
    var cluster = masters(random, 3);
    cluster.intercept((from, _, request, service) ->
        request instanceof ClusterAdminRequest.GetLeader
            ? ClusterException.failure(ClusterException.Code.INVALID, "unknown request")
            : service.handle(from, request));
    int before = cluster.log.confirmations();

    cluster.await(atLeader(cluster));

    assertThat(cluster.log.confirmations()).isEqualTo(before + 1);
  }

  @SeededTest(seeds = 1, nightly = 100)
  void stalledLogDoesNotDelayAReadWhoseProbesTimedOut(Random random) throws IOException {
    var cluster = masters(random, 3);
    cluster.log.stallConfirmations();
    var probed = new HashSet<String>();
    cluster.intercept((from, to, request, service) ->
        request instanceof ClusterAdminRequest.GetLeader && probed.add(to)
            ? new CompletableFuture<>()
            : service.handle(from, request));

    var read = atLeader(cluster);
    cluster.run(Duration.ofSeconds(1));

    assertThat(read).isCompleted();
  }

  /// As behind a firewall that lets only Raft through.
  @SeededTest(seeds = 1, nightly = 100)
  void theLogConfirmsIfTheFollowersDoNot(Random random) throws IOException {
    var cluster = masters(random, 3);
    cluster.intercept((from, _, request, service) ->
        request instanceof ClusterAdminRequest.GetLeader
            ? new CompletableFuture<>()
            : service.handle(from, request));
    int before = cluster.log.confirmations();

    cluster.await(atLeader(cluster));

    assertThat(cluster.log.confirmations()).isEqualTo(before + 1);
  }

  @SeededTest(seeds = 1, nightly = 100)
  void aFollowerThatAnswersAtTheAddressesOfOthersCountsOnce(Random random) throws IOException {
    var cluster = masters(random, 5);
    var one = cluster.master(followers(cluster).getFirst());
    cluster.intercept((from, _, request, _) -> one.handle(from, request));
    int before = cluster.log.confirmations();

    cluster.await(atLeader(cluster));

    assertThat(cluster.log.confirmations()).isEqualTo(before + 1);
  }

  /// Leaders of other builds compare them.
  @SeededTest(seeds = 1)
  void aFollowersReplyTextNeverChanges(Random random) throws IOException {
    var cluster = masters(random, 3);
    var follower = followers(cluster).getFirst();

    var answer =
        cluster.master(follower).handle(new PeerIdentity(PeerIdentity.Role.ADMIN, "admin"), READ);

    assertThatThrownBy(() -> cluster.await(answer))
        .hasMessage("master %s is not the leader; try %s", follower, cluster.leader());
  }

  /// Masters alone, which all know their leader.
  private static SimulatedCluster masters(Random random, int count) throws ClusterException {
    var cluster = new SimulatedCluster(random, SimulatedCluster.Shape.SMALL.withNodes(count, 0, 0));
    cluster.call(READ);
    cluster.run(Duration.ofSeconds(6));
    return cluster;
  }

  private static List<String> followers(SimulatedCluster cluster) {
    var leader = cluster.leader();
    return cluster.names(PeerIdentity.Role.MASTER).stream()
        .filter(it -> !it.equals(leader))
        .toList();
  }

  private static CompletableFuture<? extends Record> atLeader(SimulatedCluster cluster) {
    return cluster
        .master(cluster.leader())
        .handle(new PeerIdentity(PeerIdentity.Role.ADMIN, "admin"), READ);
  }
}
