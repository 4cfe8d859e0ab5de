package io.lumeo.simulation;

import static io.lumeo.simulation.DatanodeRig.fill;
import static io.lumeo.simulation.DatanodeRig.first;
import static io.lumeo.simulation.Scenario.VOLUME;
import static io.lumeo.simulation.Scenario.seconds;
import static io.lumeo.simulation.SimulatedCluster.filled;
import static io.lumeo.simulation.SimulatedCluster.thin;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.Vitals;
import io.lumeo.simulation.SimulatedCluster.Shape;
import io.lumeo.testing.SeededTest;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// What the settings of a datanode do.
class DatanodeSettingsTest {
  private static final List<String> ALL = List.of("datanode-1", "datanode-2", "datanode-3");

  private final DatanodeRig rig = new DatanodeRig();
  private final DatanodeRig.Node node = rig.node("a");
  private int durableRequests;

  @Test
  void noMoreReadsRunOnADiskThanReadThreadsAndWritesGoOn() {
    node.limit(5, 2);
    node.write(first(1, 1), 7);
    var read = new DatanodeRequest.Read(1, 1, 1, 0, 1);
    hang(read);
    node.tell(read);

    hang(read);

    assertThat(isAnswered(read)).isFalse();
    assertThat(isAnswered(fill(1, 1, 2, 0, 8, true))).isTrue();
  }

  @Test
  void noMoreWritesRunOnADiskThanMaxConcurrentWritesAndReadsGoOn() {
    node.limit(2, 5);
    for (long pid = 1; pid <= 3; pid++) {
      node.write(first(pid, 1));
    }
    hang(fill(1, 1, 1, 0, 7, false));
    node.tell(fill(3, 1, 1, 0, 7, false));

    hang(fill(2, 1, 1, 0, 7, false));

    assertThat(isAnswered(fill(3, 1, 2, 0, 8, false))).isFalse();
    assertThat(isAnswered(new DatanodeRequest.Read(3, 1, 1, 0, 1))).isTrue();
    assertThat(isAnswered(fill(3, 1, 3, 0, 8, false))).isFalse();
  }

  @SeededTest(seeds = 3)
  void withAsyncWalAFlushWaitsForNoDiskAndACrashOfAllDatanodesLosesNothing(Random random)
      throws Exception {
    var story = withAsyncWal(random, ALL);

    writeAndFlush(story);
    assertThat(durableRequests).isZero();

    ALL.forEach(story.cluster::restart);
    story.assertFilled(story.volume, 2);
  }

  @SeededTest(seeds = 3)
  void withAsyncWalAPowerCutLosesNothingThatIsOlderThanFourHeartbeats(Random random)
      throws Exception {
    var story = withAsyncWal(random, ALL);
    writeAndFlush(story);

    story.cluster.run(seconds(2.2));
    story.cluster.kill("gateway-1");
    ALL.forEach(story.cluster::restart);

    story.assertFilled(story.cluster.attach("gateway-2", VOLUME), 2);
  }

  @SeededTest(seeds = 3)
  void oneReplicaWithASyncWalKeepsTheWholePromise(Random random) throws Exception {
    var story = withAsyncWal(random, ALL.subList(0, 2));
    writeAndFlush(story);

    story.cluster.kill("gateway-1");
    ALL.forEach(story.cluster::restart);

    assertThat(durableRequests).isEqualTo(2 * ALL.size());
    story.assertFilled(story.cluster.attach("gateway-2", VOLUME), 2);
  }

  private Scenario withAsyncWal(Random random, List<String> async) throws ClusterException {
    var story = new Scenario(random, Shape.SMALL.withNodes(3, 3, 2), 1, thin(3));
    story.cluster.intercept((from, _, request, service) -> {
      if (request instanceof MasterRequest.Heartbeat beat) {
        var vitals = new Vitals(from.id(), async.contains(from.id()), "", 0, 0, 0, 0);
        return service.handle(from, new MasterRequest.Heartbeat(beat.status(), vitals));
      }
      if (request instanceof DatanodeRequest.Flush
          || (request instanceof DatanodeRequest.Write write && write.flush())) {
        durableRequests++;
      }
      return service.handle(from, request);
    });
    story.cluster.run(seconds(2));
    durableRequests = 0;
    return story;
  }

  /// Fills the volume with twos, in both ways in which a client asks for durability.
  private static void writeAndFlush(Scenario story) throws ClusterException {
    var block = MemorySegment.ofArray(filled(story.blockBytes, 2));
    story.cluster.await(story.volume.writeThroughUnlessAsync(0, block));
    story.cluster.write(story.volume, story.blockBytes, story.extentBytes - story.blockBytes, 2);
    story.cluster.await(story.volume.flushUnlessAsync());
  }

  private void hang(DatanodeRequest<?> request) {
    rig.pass(Duration.ofSeconds(1)); // the counts of blocks are made by then
    node.hangNextCall();
    assertThat(isAnswered(request)).isFalse();
  }

  private boolean isAnswered(DatanodeRequest<?> request) {
    var reply = node.send(request);
    rig.pass(Duration.ofSeconds(1));
    return reply.isDone();
  }
}
