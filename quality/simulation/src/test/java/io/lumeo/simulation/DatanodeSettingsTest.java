package io.lumeo.simulation;

import static io.lumeo.simulation.ClusterScenario.VOLUME;
import static io.lumeo.simulation.ClusterScenario.seconds;
import static io.lumeo.simulation.SimulatedCluster.filled;
import static io.lumeo.simulation.SimulatedCluster.thin;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.status.DatanodeStats;
import io.lumeo.simulation.SimulatedCluster.Shape;
import io.lumeo.testing.SeededTest;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Random;

/// Tests the effects of datanode settings.
class DatanodeSettingsTest {
  private static final List<String> ALL = List.of("datanode-1", "datanode-2", "datanode-3");

  private int durableRequests;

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

  private ClusterScenario withAsyncWal(Random random, List<String> async) throws ClusterException {
    var story = new ClusterScenario(random, Shape.SMALL.withNodes(3, 3, 2), 1, thin(3));
    story.cluster.intercept((from, _, request, service) -> {
      if (request instanceof MasterRequest.Heartbeat beat) {
        var vitals = new DatanodeStats(from.id(), async.contains(from.id()), "", 0, 0, 0, 0);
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
  private static void writeAndFlush(ClusterScenario story) throws ClusterException {
    var block = MemorySegment.ofArray(filled(story.blockBytes, 2));
    story.cluster.await(story.volume.writeThroughUnlessAsync(0, Payload.of(block)));
    story.cluster.write(story.volume, story.blockBytes, story.extentBytes - story.blockBytes, 2);
    story.cluster.await(story.volume.flushUnlessAsync());
  }
}
