package io.lumeo.cluster.datanode;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.testing.SimulatedClock;
import io.lumeo.testing.SimulatedEventLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests how a datanode shares a disk among volumes and background work.
class DatanodeSchedulingTest {
  private static final ExtentGeometry GEOMETRY = ExtentGeometry.STANDARD;
  private final SimulatedClock clock = new SimulatedClock();
  private final SimulatedEventLoop loop = new SimulatedEventLoop(clock, new Random(1));
  private final DiskActivityTracker activity =
      new DiskActivityTracker(
          new Datanode.Settings(
              "a", "a", "host", "zone", List.of("master"), GEOMETRY, ClusterTimeouts.STANDARD));

  @Test
  void volumesTakeTurns() {
    var queue = new AsyncTaskQueue(loop, 1);
    var order = new ArrayList<Integer>();
    for (int volume : List.of(1, 1, 1, 1, 1, 2, 2)) {
      var _ = queue.submit(volume, () -> loop.runBlocking(() -> order.add(volume)));
    }
    clock.advance(Duration.ofSeconds(1));
    assertThat(order).containsExactly(1, 1, 2, 1, 2, 1, 1);
  }

  @Test
  void aStreamFlushesItsOwnWritesOnlyWhileAnotherVolumeCommits() {
    activity.onFlush(1, 4096);
    activity.onFlush(2, 16 << 20);
    assertThat(activity.wouldDelayOthers(1, 1 << 20)).isFalse();
    assertThat(activity.wouldDelayOthers(2, 1 << 20)).isTrue();

    activity.onHeartbeat();
    activity.onHeartbeat();
    assertThat(activity.wouldDelayOthers(2, 1 << 20)).isFalse();
  }

  @Test
  void backgroundWorkRunsHalfOfTheTimeBesideClients() {
    assertThat(blocksPerSecond(false)).isBetween(90, 110);
    assertThat(blocksPerSecond(true)).isBetween(45, 55);
  }

  private int blocksPerSecond(boolean withClients) {
    var throttle = new BackgroundIoThrottle(loop, GEOMETRY, ClusterTimeouts.STANDARD);
    var blocks = new AtomicInteger();
    var _ =
        ClusterFutures.forEachSequentially(
            IntStream.range(0, 200).iterator(),
            _ ->
                throttle.run(
                    this,
                    () -> {
                      if (withClients) {
                        throttle.onClientRequest();
                      }
                      blocks.incrementAndGet();
                      var read = new CompletableFuture<Ack>();
                      loop.schedule(Duration.ofMillis(10), () -> read.complete(Ack.OK));
                      return read;
                    }));
    clock.advance(Duration.ofSeconds(1));
    return blocks.get();
  }
}
