package io.lumeo.simulation;

import static io.lumeo.simulation.ClusterScenario.seconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.gateway.AttachedVolume;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.simulation.SimulatedCluster.Shape;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.SimulatedPort;
import io.lumeo.testing.Slow;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests a cluster whose links or disks are saturated, in simulated time. Sizes and bandwidths are
/// scaled down by 64. The volumes allow writes on one replica, so nothing hides an eviction.
@Slow
class OverloadTest {
  private static final int BLOCK = 4096;
  private static final int MIB = 4 * BLOCK;
  private static final int PAGE = MIB / 256;
  private static final long MBIT = MIB / 8;
  private static final int EXTENTS = 8;
  private static final Shape SHAPE = new Shape(new ExtentGeometry(BLOCK, 32), 3, 3, 3, 1, 1L << 30);

  private final Set<String> evicted = new TreeSet<>();
  private final List<String> volumes = new ArrayList<>();
  private SimulatedCluster cluster;
  private Random random;

  @SeededTest(seeds = 1, nightly = 20)
  void saturatedLinksEvictNoReplicaInFiveMinutes(Random random) throws IOException {
    start(random);
    limitLinks(100 * MBIT);
    var stream = writes(volume(1, 3), MIB, 32);
    var database = flushedWrites(volume(1, 3));

    assertThat(stream.measure(300))
        .as("two copies leave the machine")
        .isGreaterThan(0.9 * 12.5 / 2);
    assertThat(database.stop()).isLessThan(seconds(1));
    assertThat(stream.stop()).as("the link needs 5.1 s for the queue").isLessThan(seconds(7));
    assertThat(evicted).isEmpty();
  }

  /// Longhorn issue 1675: disk contention makes replicas fail and rebuild constantly.
  @SeededTest(seeds = 1, nightly = 20)
  void saturatedDisksEvictNoReplicaInFiveMinutes(Random random) throws IOException {
    start(random);
    limitDisks(30, 40, 60);
    var load = writes(volume(1, 3), PAGE, 32);
    cluster.run(seconds(300));

    assertThat(load.stop()).isLessThan(seconds(5));
    assertThat(evicted).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"10, 1, 3", "100, 24, 3", "100, 6, 2", "20, 3, 2"})
  void manyVolumesOnManyGatewaysAllProgress(int mbit, int count, int replicas) throws IOException {
    start(new Random(1));
    limitLinks(mbit * MBIT);
    var loads = new ArrayList<SimulatedLoad>();
    for (int i = 0; i < count; i++) {
      loads.add(writes(volume(1 + i % 3, replicas), MIB, 16));
    }
    cluster.run(seconds(90));

    var completed = loads.stream().mapToLong(SimulatedLoad::completed).summaryStatistics();
    assertThat(completed.getMin()).isGreaterThan(completed.getMax() / 3);
    assertThat(evicted).isEmpty();
  }

  /// A replica that has not replied yet must not count as faster than one that has replied late.
  @SeededTest(seeds = 15, nightly = 100)
  void aSuddenLossOfBandwidthEvictsNoReplica(Random random) throws IOException {
    start(random);
    limitLinks(1000 * MBIT);
    var stream = writes(volume(1, 3), MIB, 32);
    cluster.run(seconds(3));
    limitLinks(10 * MBIT);
    cluster.run(seconds(40));

    assertThat(stream.measure(30)).isGreaterThan(0.4);
    assertThat(evicted).isEmpty();
  }

  @SeededTest(seeds = 2, nightly = 20)
  void aDatanodeThatIsBusyWithOtherVolumesStays(Random random) throws IOException {
    start(random);
    cluster.loop("datanode-2").limitDisk(Duration.ofMillis(20));
    cluster.create("local", 32, new ClusterVolumeChange.Options(1, 1, false, "datanode-2", false));
    var _ = writes(cluster.attach("gateway-2", "local"), PAGE, 64);
    var database = flushedWrites(volume(1, 3));

    assertThat(database.measure(60)).isBetween(0.5, 10.0);
    assertThat(evicted).isEmpty();
  }

  @SeededTest(seeds = 2, nightly = 20)
  void otherClientsDoNotExcuseASlowPath(Random random) throws IOException {
    start(random);
    cluster.intercept((from, to, request, service) -> {
      var arrived = new CompletableFuture<Ack>();
      double delay = from.id().equals("gateway-1") && to.equals("datanode-3") ? 0.3 : 0.005;
      cluster.loop(to).schedule(seconds(delay), () -> arrived.complete(Ack.OK));
      return arrived.thenCompose(_ -> service.handle(from, request));
    });
    var _ = writes(volume(2, 3), PAGE, 1);
    var _ = flushedWrites(volume(1, 3));
    cluster.run(seconds(12));

    assertThat(evicted).containsExactly("datanode-3");
  }

  /// A stalled disk is Longhorn issue 12294: health checks pass while I/O hangs for hours.
  @ParameterizedTest
  @ValueSource(strings = {"dead", "paused", "slow link", "slow disk", "stalled disk", "wrong MTU"})
  void aFailedDatanodeIsStillEvictedWithinSeconds(String fault) throws IOException {
    start(new Random(1));
    limitLinks(100 * MBIT);
    var stream = writes(volume(1, 3), MIB, 32);
    cluster.run(seconds(10));
    var node = "datanode-3";
    switch (fault) {
      case "dead" -> cluster.kill(node);
      case "paused" -> cluster.pause(node);
      case "slow link" ->
          cluster.network.connect(List.of(node), SimulatedPort.withBandwidth(2 * MBIT));
      case "slow disk" -> cluster.loop(node).limitDisk(seconds(1));
      case "stalled disk" -> cluster.loop(node).limitDisk(Duration.ofHours(1));
      default -> cluster.network.connect(List.of(node), SimulatedPort.withMtu(PAGE));
    }

    cluster.run(seconds(12));
    assertThat(evicted).containsExactly(node);
    assertThat(stream.measure(20)).isGreaterThan(4);
    assertThat(evicted).containsExactly(node);
  }

  @Test
  void aHungDiskDoesNotExcuseAnotherForLong() throws IOException {
    start(new Random(1));
    var volume = volume(1, 3);
    cluster.write(volume, 0, PAGE, 1);
    cluster.await(volume.flush());
    for (long node = 2; node <= 3; node++) {
      cluster.loop("datanode-" + node).limitDisk(Duration.ofHours(1));
      var _ = volume.write(node * PAGE, MemorySegment.ofArray(new byte[PAGE]), false);
      cluster.run(seconds(0.3));
    }
    cluster.run(seconds(45));

    assertThat(evicted).contains("datanode-2").doesNotContain("datanode-1");
  }

  @SeededTest(seeds = 2, nightly = 20)
  void aShallowQueueGetsItsShareBesideADeepOne(Random random) throws IOException {
    start(random);
    limitLinks(100 * MBIT);
    var deep = writes(volume(1, 3), MIB, 64);
    var shallow = writes(volume(1, 3), MIB, 2);
    cluster.run(seconds(30));

    assertThat(shallow.completed()).isGreaterThan(deep.completed() * 2 / 3);
  }

  @SeededTest(seeds = 2, nightly = 20)
  void hedgedReadsDoNotMultiplyTheLoad(Random random) throws IOException {
    start(random);
    var volume = volume(1, 3);
    cluster.write(volume, 0, (int) volume.sizeBytes(), 1);
    cluster.network.connect(List.of("gateway-1"), SimulatedPort.withBandwidth(100 * MBIT));
    var reads = new SimulatedLoad(cluster, 32, () -> volume.read(offset(volume, MIB), MIB));

    assertThat(reads.measure(30)).isGreaterThan(0.8 * 12.5);
  }

  /// Longhorn issues 2762 and 9051: a rebuild times out on a congested network, and never
  /// converges.
  @ParameterizedTest
  @ValueSource(ints = {20, 100})
  void repairYieldsToClientsAndFinishes(int mbit) throws IOException {
    start(new Random(1));
    var idle = volume(1, 3);
    cluster.write(idle, 0, (int) idle.sizeBytes(), 1);
    cluster.await(idle.detach());
    cluster.kill("datanode-3");
    cluster.replaceDisk("datanode-3", 0);
    limitLinks(mbit * MBIT);
    cluster.start("datanode-3");
    cluster.runUntil(
        "repair begins", () -> cluster.datanode("datanode-3").counters().syncedBytes() > 0);
    volumes.clear();
    evicted.clear();
    var stream = writes(volume(1, 3), MIB, 4);

    assertThat(stream.measure(600 / mbit)).isGreaterThan(0.5 * mbit / 8 / 2);
    assertThat(cluster.runUntil(() -> cluster.state().extentsToRepair(1).isEmpty(), seconds(300)))
        .isTrue();
    assertThat(evicted).isEmpty();
  }

  /// Each small write makes a whole block stale, so a modest database can outrun the copy.
  @Test
  void repairCatchesUpWithRandomWrites() throws IOException {
    start(new Random(1), new Shape(new ExtentGeometry(BLOCK, 1024), 3, 3, 3, 1, 1L << 30));
    cluster.create("database", 1, new ClusterVolumeChange.Options(3, 2, false, null, false));
    var volume = cluster.attach("gateway-1", "database");
    cluster.write(volume, 0, PAGE, 1);
    limitLinks(100 * MBIT);
    cluster.kill("datanode-3");
    var database = changingWrites(volume, Duration.ofMillis(100));
    cluster.run(seconds(40));
    cluster.start("datanode-3");
    cluster.runUntil(
        "repair begins", () -> cluster.datanode("datanode-3").counters().syncedBytes() > 0);
    var stream = writes(volume(1, 3), MIB, 32);

    assertThat(stream.measure(210)).isGreaterThan(0.8 * 12.5 / 2);
    assertThat(cluster.state().extentsToRepair(1)).isEmpty();
    assertThat(database.stop()).as("the wait for the last round").isLessThan(seconds(5));
    assertThat(evicted).isEmpty();
  }

  @SeededTest(seeds = 2, nightly = 20)
  void aSnapshotDoesNotWaitForTheClientsQueue(Random random) throws IOException {
    start(random);
    limitLinks(20 * MBIT);
    var _ = writes(volume(1, 3), MIB, 48);
    cluster.run(seconds(10));
    cluster.snapshot(volumes.getFirst(), "snapshot");

    assertThat(cluster.state().volume("snapshot")).isPresent();
    assertThat(evicted).isEmpty();
  }

  @SeededTest(seeds = 1)
  void theStatusNamesSaturationUntilAWhileAfterIt(Random random) throws IOException {
    start(random);
    limitLinks(100 * MBIT);
    var stream = writes(volume(1, 3), MIB, 32);
    cluster.run(seconds(15));
    stream.stop();
    cluster.run(seconds(30));

    assertThat(status().isHealthy()).isTrue();
    assertThat(status().problems())
        .map(Problem::code)
        .containsExactly(ProblemCode.DATANODES_SATURATED);
    cluster.run(seconds(120));
    assertThat(status().problems()).isEmpty();
  }

  @SeededTest(seeds = 1)
  void theStatusNamesADatanodeThatIsEvictedRepeatedly(Random random) throws IOException {
    start(random);
    cluster.partition(List.of("gateway-1"), List.of("datanode-2"));
    limitDisks(20, 20, 20);
    var _ = flushedWrites(volume(1, 3));
    cluster.run(seconds(60));

    assertThat(status().problem(ProblemCode.EVICTIONS_REPEATED))
        .map(Problem::subject)
        .hasValue("datanode-2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"datanode-2", "gateway-3"})
  void theStatusNamesAWrongMtuEvenWithoutLoad(String node) throws IOException {
    start(new Random(1));
    cluster.network.connect(List.of(node), SimulatedPort.withMtu(PAGE));
    cluster.run(seconds(20));

    assertThat(status().actionRequired())
        .map(Problem::message)
        .singleElement()
        .asString()
        .contains(node, "MTU");
    cluster.network.removePorts();
    cluster.run(seconds(5));
    assertThat(status().problems()).isEmpty();
  }

  private void start(Random seeded) {
    start(seeded, SHAPE);
  }

  private void start(Random seeded, Shape shape) {
    random = seeded;
    cluster = new SimulatedCluster(random, shape);
    cluster.observe((_, _, state) ->
        volumes.stream()
            .flatMap(volume -> state.activeExtents(volume).stream())
            .filter(extent -> extent.generation() != 0)
            .flatMap(extent ->
                extent.located().stream().filter(node -> !extent.current().contains(node)))
            .forEach(evicted::add));
  }

  private void limitLinks(long bytesPerSecond) {
    for (int host = 1; host <= 3; host++) {
      cluster.network.connect(
          List.of("master-" + host, "datanode-" + host, "gateway-" + host),
          SimulatedPort.withBandwidth(bytesPerSecond));
    }
  }

  private void limitDisks(int... millisPerCall) {
    for (int i = 0; i < millisPerCall.length; i++) {
      cluster.loop("datanode-" + (i + 1)).limitDisk(Duration.ofMillis(millisPerCall[i]));
    }
  }

  private AttachedVolume volume(int gateway, int replicas) throws IOException {
    var name = "volume-" + cluster.state().lastCommandIndex();
    cluster.create(name, EXTENTS, new ClusterVolumeChange.Options(replicas, 1, false, null, false));
    volumes.add(name);
    return cluster.attach("gateway-" + gateway, name);
  }

  private SimulatedLoad writes(AttachedVolume volume, int bytes, int depth) {
    var data = MemorySegment.ofArray(new byte[bytes]);
    return new SimulatedLoad(
        cluster, depth, () -> volume.write(offset(volume, bytes), data, false));
  }

  private SimulatedLoad flushedWrites(AttachedVolume volume) {
    var data = MemorySegment.ofArray(new byte[PAGE]);
    return new SimulatedLoad(
        cluster,
        1,
        () -> volume.write(offset(volume, PAGE), data, false).thenCompose(_ -> volume.flush()));
  }

  /// Writes new content each time, because a resync skips blocks that are equal.
  private SimulatedLoad changingWrites(AttachedVolume volume, Duration interval) {
    return new SimulatedLoad(
        cluster,
        1,
        () -> {
          var data = new byte[PAGE];
          random.nextBytes(data);
          var due = new CompletableFuture<Ack>();
          cluster.loop("gateway-1").schedule(interval, () -> due.complete(Ack.OK));
          return volume
              .write(offset(volume, PAGE), MemorySegment.ofArray(data), true)
              .thenCompose(_ -> due);
        });
  }

  private long offset(AttachedVolume volume, int bytes) {
    return random.nextLong(volume.sizeBytes() / bytes) * bytes;
  }

  private ClusterStatus status() throws IOException {
    return cluster.call(new ClusterAdminRequest.GetStatus(false));
  }
}
