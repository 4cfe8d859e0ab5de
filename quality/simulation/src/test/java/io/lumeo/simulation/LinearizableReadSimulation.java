package io.lumeo.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.testing.SimulatedEventLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// One history of three or five masters alone, from a seed. One file is replaced again and again
/// while leaders are deposed, paused, killed and cut off, and members come and go.
///
/// Each request goes to every master, so a deposed leader is asked too. No answer may show an older
/// version than one that anybody had been told of before the question was sent.
final class LinearizableReadSimulation {
  private static final int STEPS = 300;
  private static final String PATH = "file";

  private final Random random;
  private final SimulatedCluster cluster;
  private final SimulatedEventLoop client;
  private final List<String> masters;
  private long newest;
  private long changes;
  private int answers;

  LinearizableReadSimulation(Random random) {
    this.random = random;
    var shape = SimulatedCluster.Shape.SMALL.withNodes(random.nextBoolean() ? 3 : 5, 0, 0);
    cluster = new SimulatedCluster(random, shape);
    client = new SimulatedEventLoop(cluster.clock, random);
    masters = cluster.names(PeerIdentity.Role.MASTER);
    if (random.nextBoolean()) {
      cluster.intercept((from, _, request, service) -> {
        var reply = service.handle(from, request);
        return from.role() == PeerIdentity.Role.MASTER ? late(reply) : reply;
      });
    }
  }

  /// The promise that the history of a seed finds broken, if any.
  static Optional<String> verdict(long seed) {
    try {
      var _ =
          new LinearizableReadSimulation(new Random(new SplittableRandom(seed).nextLong())).run();
      return Optional.empty();
    } catch (AssertionError | RuntimeException e) {
      return Optional.of(VolumeSimulation.reason(e));
    }
  }

  /// Tells how many questions were answered.
  int run() {
    var _ = cluster.leader();
    cluster.network.setFaultRate(random.nextBoolean() ? 0 : 0.05);
    for (int step = 0; step < STEPS; step++) {
      int dice = random.nextInt(100);
      if (dice < 10) {
        injectFault();
      } else if (dice < 50) {
        write();
      } else {
        read();
      }
      int mostMicros = List.of(300, 3000, 30_000, 200_000).get(random.nextInt(4));
      cluster.run(Duration.ofNanos(1000L * random.nextInt(mostMicros)));
    }
    return answers;
  }

  private void write() {
    var empty = new ClusterFileChange.UploadContent(0, 0, null, "etag");
    var put = new ClusterFileChange.Put(PATH, empty, new TreeMap<>(), FilePrecondition.NONE);
    for (var master : masters) {
      send(
          master, new ClusterFileRequest.ApplyChange(++changes, put), changed -> saw(changed.id()));
    }
  }

  private void read() {
    long known = newest;
    for (var master : masters) {
      send(
          master,
          new ClusterFileRequest.Head(PATH),
          found -> {
            long id = found.version() == null ? 0 : found.version().id();
            assertThat(id).as("the version returned by %s", master).isGreaterThanOrEqualTo(known);
            saw(id);
            answers++;
          });
    }
  }

  private void saw(long version) {
    newest = Math.max(newest, version);
  }

  private void injectFault() {
    var shuffled = new ArrayList<>(masters);
    Collections.shuffle(shuffled, random);
    var any = shuffled.getFirst();
    switch (random.nextInt(7)) {
      case 0, 1 -> cluster.log.depose();
      case 2 -> {
        cluster.network.heal();
        int few = masters.size() / 2;
        cluster.partition(shuffled.subList(0, few), shuffled.subList(few, masters.size()));
      }
      case 3 -> cluster.network.heal();
      case 4 -> cluster.restart(any);
      case 5 -> {
        cluster.pause(any);
        cluster.log.depose();
        client.schedule(Duration.ofMillis(random.nextInt(300)), () -> cluster.resume(any));
      }
      default -> {
        var member = SimulatedCluster.member(any);
        var _ =
            cluster.log.members().contains(member)
                ? cluster.send(new ClusterAdminRequest.RemoveMaster(any))
                : cluster.send(new ClusterAdminRequest.AddMaster(member));
      }
    }
  }

  /// So that a follower's word can be overtaken by an election, and still be in time.
  private <R> CompletableFuture<R> late(CompletableFuture<R> reply) {
    var due = new CompletableFuture<Ack>();
    client.schedule(Duration.ofMillis(random.nextInt(50, 100)), () -> due.complete(Ack.OK));
    return due.thenCompose(_ -> reply);
  }

  /// A refusal is always allowed.
  private <R extends Record> void send(
      String master, ClusterRequest<R> request, Consumer<R> check) {
    var network =
        cluster.network.from("client", new PeerIdentity(PeerIdentity.Role.ADMIN, "client"), client);
    client.onComplete(network.call(master, request, Duration.ofSeconds(5)), check, _ -> {});
  }
}
