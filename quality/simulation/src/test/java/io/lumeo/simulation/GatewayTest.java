package io.lumeo.simulation;

import static io.lumeo.simulation.ClusterScenario.VOLUME;
import static io.lumeo.simulation.ClusterScenario.assertRefused;
import static io.lumeo.simulation.ClusterScenario.seconds;
import static io.lumeo.simulation.SimulatedCluster.filled;
import static io.lumeo.simulation.SimulatedCluster.thin;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.datanode.MemoryExtentStore;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicaCounts;
import io.lumeo.simulation.SimulatedCluster.Shape;
import io.lumeo.testing.SeededTest;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests a gateway's latency, replica selection and memory use. [ClusterModelTest] covers
/// correctness.
class GatewayTest {
  private static final Shape THREE_DATANODES = Shape.SMALL.withNodes(3, 3, 2);
  private static final Shape LARGE_BLOCKS =
      new Shape(new ExtentGeometry(64 << 10, 1), 3, 3, 1, 1, 8 << 20);

  @SeededTest(seeds = 3)
  void readsComeFromTheNearReplicaAndFromAnotherWhenThatIsSlow(Random random) throws Exception {
    var story = new ClusterScenario(random, THREE_DATANODES, 4, thin(3));
    var asked = new ArrayList<String>();
    story.cluster.intercept((from, to, request, service) -> {
      if (request instanceof DatanodeRequest.Read) {
        asked.add(to);
      }
      return service.handle(from, request);
    });
    story.assertFilled(story.volume, 1);
    assertThat(asked).containsOnly("datanode-1");

    story.cluster.pause("datanode-1");

    assertThat(timeOf(story, story.volume.read(0, 1))).isBetween(seconds(0.09), seconds(0.25));
    assertThat(timeOf(story, story.volume.read(0, 1))).isLessThan(seconds(0.09));
  }

  /// All of them together take far longer than one may.
  @SeededTest(seeds = 1)
  void aDeepQueueOfReadsOnSlowLinksEnds(Random random) throws Exception {
    var story = new ClusterScenario(random, LARGE_BLOCKS, 1, thin(3));
    slowLinks(story.cluster, DatanodeRequest.Read.class);

    var reads = Stream.generate(() -> story.volume.read(0, story.extentBytes)).limit(400).toList();

    for (var read : reads) {
      assertThat(story.cluster.await(read).byteSize()).isEqualTo(story.extentBytes);
    }
  }

  @SeededTest(seeds = 1)
  void aDeepWriteQueueOnSlowLinksIsSentOnceAndEvictsNoReplica(Random random) throws Exception {
    var story = new ClusterScenario(random, LARGE_BLOCKS, 1, thin(3));
    long generation = story.extent(0).generation();
    var transferred = slowLinks(story.cluster, DatanodeRequest.Write.class);
    var block = MemorySegment.ofArray(filled(story.blockBytes, 2));

    var writes = Stream.generate(() -> story.volume.write(0, block, false)).limit(400).toList();

    for (var write : writes) {
      story.cluster.await(write);
    }
    assertThat(transferred).hasValue(3 * writes.size());
    assertThat(story.extent(0).generation()).isEqualTo(generation);
    story.assertFilled(story.volume, 2);
  }

  /// Two of its replicas share their datanodes with the queue, and the third has nothing to do.
  @SeededTest(seeds = 1)
  void anExtentDoesNotWaitBehindTheQueueOfAnother(Random random) throws Exception {
    var story = new ClusterScenario(random, LARGE_BLOCKS.withNodes(3, 4, 1), 2, thin(3));
    assertThat(Set.copyOf(story.extent(0).current()))
        .isNotEqualTo(Set.copyOf(story.extent(1).current()));
    slowLinks(story.cluster, DatanodeRequest.Write.class);
    var block = MemorySegment.ofArray(filled(story.blockBytes, 2));
    long generation = story.extent(1).generation();
    var queue = Stream.generate(() -> story.volume.write(0, block, false)).limit(200).toList();

    story.cluster.await(story.startWrite(1, 3));

    assertThat(queue.getLast()).isNotDone();
    assertThat(story.extent(1).generation()).isEqualTo(generation);
  }

  /// Limits the link to each datanode to 20 such requests per second, and counts them.
  private static AtomicInteger slowLinks(SimulatedCluster cluster, Class<?> kind) {
    var transferred = new AtomicInteger();
    var links = new HashMap<String, CompletableFuture<Ack>>();
    cluster.intercept((from, to, request, service) -> {
      if (!kind.isInstance(request)) {
        return service.handle(from, request);
      }
      transferred.incrementAndGet();
      var sent = new CompletableFuture<Ack>();
      var before = links.put(to, sent);
      Runnable send = () -> cluster.loop(to).schedule(seconds(0.05), () -> sent.complete(Ack.OK));
      var _ = (before == null ? CompletableFuture.completedFuture(Ack.OK) : before).thenRun(send);
      return sent.thenCompose(_ -> service.handle(from, request));
    });
    return transferred;
  }

  @SeededTest(seeds = 3)
  void aDeadReplicaIsEvictedImmediatelyAndASilentOneAfterTwoSeconds(Random random)
      throws Exception {
    var story =
        new ClusterScenario(
            random, THREE_DATANODES, 1, thin(3).withCounts(new ReplicaCounts(3, 1)));

    story.cluster.kill("datanode-1");
    assertThat(timeOf(story, story.startWrite(0, 2))).isLessThan(seconds(0.3));
    story.cluster.pause("datanode-2");
    assertThat(timeOf(story, story.startWrite(0, 3))).isBetween(seconds(1.4), seconds(2.5));

    assertThat(story.extent(0).current()).containsExactly("datanode-3");
  }

  @ParameterizedTest
  @CsvSource({"0.15, 1", "0.3, 1", "0.3, 4", "0.7, 1", "1.4, 1"})
  void aReplicaThatSlowsEveryWriteIsEvicted(double delay, int extents) throws Exception {
    var story = new ClusterScenario(new Random(1), THREE_DATANODES, extents, thin(3));
    delayWrites(story.cluster, to -> to.equals("datanode-2") ? delay : 0);
    long generation = story.extent(0).generation();

    for (int write = 0; write < 8 / delay; write++) {
      story.cluster.await(story.startWrite(write % extents, write));
    }

    assertThat(story.extent(0).generation()).isGreaterThan(generation);
  }

  @ParameterizedTest
  @CsvSource({"0.05, 0", "0.4, 0.2", "0.4, 0.4"})
  void slightOrSharedSlownessEvictsNoReplica(double delay, double ofOthers) throws Exception {
    var story = new ClusterScenario(new Random(1), THREE_DATANODES, 1, thin(3));
    delayWrites(story.cluster, to -> to.equals("datanode-2") ? delay : ofOthers);
    long generation = story.extent(0).generation();

    for (int write = 0; write < 20 / delay; write++) {
      story.cluster.await(story.startWrite(0, write));
    }

    assertThat(story.extent(0).generation()).isEqualTo(generation);
  }

  @SeededTest(seeds = 1)
  void theSlowerOfTheLastTwoReplicasStays(Random random) throws Exception {
    var story = new ClusterScenario(random, THREE_DATANODES, 1, thin(2));
    var slow = story.holder();
    delayWrites(story.cluster, to -> to.equals(slow) ? 0.3 : 0);
    long generation = story.extent(0).generation();

    for (int write = 0; write < 40; write++) {
      story.cluster.await(story.startWrite(0, write));
    }

    assertThat(story.extent(0).generation()).isEqualTo(generation);
  }

  @SeededTest(seeds = 3)
  void onePauseEvictsNoReplica(Random random) throws Exception {
    var story = new ClusterScenario(random, THREE_DATANODES, 4, thin(3));
    var before = story.allExtents().stream().map(ExtentMetadata::generation).toList();
    delayWrites(story.cluster, to -> to.equals("datanode-2") ? 0.9 : 0);

    var writes = Stream.of(0, 1, 2, 3).map(slot -> story.startWrite(slot, 2)).toList();
    for (var write : writes) {
      story.cluster.await(write);
    }
    story.cluster.run(seconds(2));

    assertThat(story.allExtents()).map(ExtentMetadata::generation).isEqualTo(before);
  }

  private static void delayWrites(SimulatedCluster cluster, ToDoubleFunction<String> secondsAt) {
    cluster.intercept((from, to, request, service) -> {
      if (!(request instanceof DatanodeRequest.Write)) {
        return service.handle(from, request);
      }
      var late = new CompletableFuture<Ack>();
      cluster.loop(to).schedule(seconds(secondsAt.applyAsDouble(to)), () -> late.complete(Ack.OK));
      return late.thenCompose(_ -> service.handle(from, request));
    });
  }

  @SeededTest(seeds = 3)
  void aRestartedDatanodeGetsAReplayAndIsNotEvicted(Random random) throws Exception {
    var story = new ClusterScenario(random, THREE_DATANODES, 1, thin(3));
    story.cluster.write(story.volume, 0, story.extentBytes, 2);

    story.cluster.restart("datanode-1");
    story.cluster.run(seconds(0.5));
    story.cluster.await(story.volume.flush());

    assertThat(story.extent(0).current()).hasSize(3);
    assertThat(story.cluster.stores("datanode-1").getFirst().durableByte(story.extent(0).pid(), 0))
        .hasValue(2);
  }

  @SeededTest(seeds = 3)
  void anIsolatedGatewayEvictsNoReplica(Random random) throws Exception {
    var story = new ClusterScenario(random, THREE_DATANODES, 1, thin(3));
    story.cluster.partition(List.of("gateway-1"), story.cluster.names(PeerIdentity.Role.DATANODE));

    var write = story.startWrite(0, 2);
    story.cluster.run(seconds(25));
    assertThat(story.extent(0).current()).hasSize(3);

    story.cluster.network.heal();
    story.cluster.await(write);
  }

  @SeededTest(seeds = 3)
  void aWriteWithoutSpaceFailsAloneAndEvictsNoReplica(Random random) throws Exception {
    var story = new ClusterScenario(random, THREE_DATANODES, 1, thin(3));
    var cluster = story.cluster;
    cluster.await(story.volume.trim(0, story.blockBytes));
    cluster.await(story.volume.flush());
    cluster.names().forEach(name -> cluster.stores(name).forEach(MemoryExtentStore::fill));

    var intoTheHole = story.startWrite(0, 2);
    cluster.write(story.volume, story.blockBytes, 1, 3);

    assertRefused(() -> cluster.await(intoTheHole), Code.NO_SPACE, "full");
    assertThat(cluster.read(story.volume, story.blockBytes - 1, 2)).containsExactly(0, 3);
    assertThat(story.extent(0).current()).hasSize(3);
  }

  @SeededTest(seeds = 3)
  void writesWaitWhenTooManyAreUnflushed(Random random) throws Exception {
    var story = new ClusterScenario(random, THREE_DATANODES, 1, thin(3));
    var cluster = story.cluster;
    var diskIsBack = new CompletableFuture<Ack>();
    cluster.intercept((from, _, request, service) ->
        request instanceof DatanodeRequest.Flush
            ? diskIsBack.thenCompose(_ -> service.handle(from, request))
            : service.handle(from, request));
    var block = MemorySegment.ofArray(filled(story.blockBytes, 2));

    var writes = Stream.generate(() -> story.volume.write(0, block, false)).limit(1000).toList();
    cluster.run(seconds(1));
    assertThat(writes).filteredOn(CompletableFuture::isDone).hasSize(256);

    diskIsBack.complete(Ack.OK);
    assertThat(timeOf(story, writes.getLast())).isLessThan(seconds(1));
  }

  @SeededTest(seeds = 3)
  void idleExtentsAreClosedButForTheLast(Random random) throws Exception {
    var story = new ClusterScenario(random);

    story.cluster.run(seconds(7));

    assertThat(story.cluster.state().activeExtents(VOLUME)).hasSize(1);
  }

  @SeededTest(seeds = 3)
  void aVolumeGrowsWhileItIsAttached(Random random) throws Exception {
    var story = new ClusterScenario(random);
    long before = story.volume.sizeBytes();

    story.cluster.submit(new ClusterVolumeChange.Grow(VOLUME, 2 * before));
    story.cluster.run(seconds(1));

    story.cluster.write(story.volume, 2 * before - 1, 1, 7);
    assertThat(story.cluster.read(story.volume, 2 * before - 2, 2)).containsExactly(0, 7);
  }

  @SeededTest(seeds = 3)
  void aNewNameAndTheUuidMeanTheVolumeThatIsAttached(Random random) throws Exception {
    var story = new ClusterScenario(random);

    story.cluster.submit(
        new ClusterVolumeChange.Update(VOLUME, "new", List.of(), List.of(), null, null));

    assertThat(story.cluster.attach("gateway-1", "new")).isSameAs(story.volume);
    assertThat(story.cluster.attach("gateway-1", VOLUME)).isSameAs(story.volume);
    story.assertFilled(story.volume, 1);
  }

  @SeededTest(seeds = 3)
  void anExpiredLeaseResumesWithUnflushedWritesIfUncontested(Random random) throws Exception {
    var story = new ClusterScenario(random, THREE_DATANODES, 1, thin(3));
    var cluster = story.cluster;
    cluster.write(story.volume, 0, story.extentBytes, 2);
    cluster.pause("gateway-1");
    cluster.names(PeerIdentity.Role.DATANODE).forEach(cluster::restart);
    cluster.runUntil("the lease has ended", () -> cluster.state().leases().isEmpty());

    cluster.resume("gateway-1");

    story.assertFilled(story.volume, 2);
    cluster.await(story.volume.flush());
  }

  /// The fence of a migration.
  @SeededTest(seeds = 1)
  void afterARollbackToThePresentALeaseThatRanOutIsNotResumed(Random random) throws Exception {
    var story = new ClusterScenario(random);
    var cluster = story.cluster;
    cluster.pause("gateway-1");
    var late = story.startWrite(0, 2);
    cluster.runUntil("the lease has ended", () -> cluster.state().leases().isEmpty());
    var present = new ClusterVolumeChange.SnapshotSpec(VOLUME, "now", "now", new TreeSet<>());
    cluster.submit(
        new ClusterVolumeChange.Batch(
            List.of(
                new ClusterVolumeChange.Snapshot(List.of(present)),
                new ClusterVolumeChange.Rollback(VOLUME, "now"),
                new ClusterVolumeChange.Delete("now"))));

    cluster.resume("gateway-1");

    assertRefused(() -> cluster.await(late), Code.LEASE_LOST, "reconnect");
    assertThat(cluster.state().leases()).isEmpty();
  }

  @SeededTest(seeds = 3)
  void afterATakeoverTheOldGatewayFailsItsClientsEvenIfTheNewOneHasLeft(Random random)
      throws Exception {
    var story = new ClusterScenario(random);
    var cluster = story.cluster;
    cluster.pause("gateway-1");
    var late = story.startWrite(0, 2);
    cluster.await(cluster.attach("gateway-2", VOLUME).detach());

    cluster.resume("gateway-1");

    assertRefused(() -> cluster.await(late), Code.LEASE_LOST, "reconnect");
    assertRefused(() -> cluster.await(story.volume.flush()), Code.LEASE_LOST, "reconnect");
    story.assertFilled(cluster.attach("gateway-1", VOLUME), 1);
  }

  @SeededTest(seeds = 3)
  void aGatewayThatStopsFlushesAndLetsTheNextTakeOverAtOnce(Random random) throws Exception {
    var story = new ClusterScenario(random, THREE_DATANODES, 1, thin(3));
    var cluster = story.cluster;
    cluster.write(story.volume, 0, story.extentBytes, 2);

    cluster.await(cluster.gateway("gateway-1").stop());
    cluster.names(PeerIdentity.Role.DATANODE).forEach(cluster::restart);

    var next = cluster.gateway("gateway-2").attachAsync(VOLUME);
    assertThat(timeOf(story, next)).isLessThan(seconds(0.3));
    story.assertFilled(next.resultNow(), 2);
  }

  private static Duration timeOf(ClusterScenario story, CompletableFuture<?> request)
      throws ClusterException {
    var time = story.cluster.runUntil("the request is answered", request::isDone);
    story.cluster.await(request);
    return time;
  }
}
