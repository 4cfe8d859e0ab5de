package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.compatibility.DeviceContents;
import io.lumeo.compatibility.cluster.FailureTimes.Step;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Measures the recovery times documented in the manual, on real processes. Fails if a recovery
/// step is missing or a write is lost, but never on timing. Needs root.
///
/// `-Druns=N` repeats each failure. `-Drewrite=true`, as in `./dev times`, writes the results to
/// the manual. Node logs are kept in `target/times`.
@Nightly
@Tag("node")
class FailureTimesIT {
  private static final int RUNS = Integer.getInteger("runs", 1);
  private static final List<String> PAGES =
      List.of("docs/how-to/cluster.md", "docs/zh-CN/how-to/cluster.md");

  /// The poll interval, which bounds the error of times derived from the status.
  private static final Duration LOOK_AGAIN = Duration.ofMillis(25);

  private static final long EXTENT_BYTES = ExtentGeometry.STANDARD.extentBytes();
  private static final long FULL_BYTES = 1L << 30;
  private static final int BLOCK_BYTES = 4096;

  /// The volume that is repaired, and the one that is written during failures. Names are uuids too.
  private final String full = UUID.randomUUID().toString();

  private final String sparse = UUID.randomUUID().toString();

  private final FailureTimes times = new FailureTimes();
  private ClusterOnMachines cluster;
  private NbdClient writer;
  private int gateway;
  private int extent = -1;
  private int blocksOfExtent;

  @AfterEach
  void switchOff() throws IOException {
    try (var _ = cluster;
        var _ = writer) {
      System.out.print(times);
    }
  }

  @Test
  @Timeout(value = 1, unit = TimeUnit.DAYS) // each wait has its own timeout
  void everyFailureIsOvercome(@TempDir Path dir) throws IOException {
    cluster = new ClusterOnMachines(dir, Files.createDirectories(Path.of("target", "times")));
    cluster.start(dir);
    long checksum = fillThreeDatanodes();

    // First, while all data is on the same three datanodes.
    for (int run = 0; run < RUNS; run++) {
      killADatanode(run);
    }
    for (int run = 0; run < RUNS; run++) {
      killTheLeader();
      killTheMajority();
      cutOffTheLeader();
      cutOffADatanode();
      killTheGateway();
    }

    for (int index = 0; index <= extent; index++) {
      assertThat(DeviceContents.read(writer, index * EXTENT_BYTES, BLOCK_BYTES))
          .isEqualTo(block(index));
    }
    try (var device = connect(full)) {
      assertThat(DeviceContents.crc32c(device)).isEqualTo(checksum);
    }
    for (var name : PAGES) {
      var page = RepositoryPaths.path(Path.of(name));
      var renewed = times.putInto(page);
      if (Boolean.getBoolean("rewrite")) {
        Files.writeString(page, renewed);
      }
    }
  }

  /// The fourth stays empty, so each of the others holds the whole gibibyte. Returns its checksum.
  private long fillThreeDatanodes() throws IOException {
    var spare = cluster.nodes("datanode").getLast();
    cluster.admin().call(new ClusterAdminRequest.SetMode(spare, NodeMode.MAINTENANCE));
    create(full, FULL_BYTES);
    create(sparse, (3L * RUNS + 1) * EXTENT_BYTES);
    writer = connect(sparse);
    writeToANewExtent();
    try (var device = connect(full)) {
      var random = new Random(1);
      for (long offset = 0; offset < FULL_BYTES; offset += 1 << 20) {
        device.write(offset, MemorySegment.ofArray(DeviceContents.random(random, 1 << 20)));
      }
      device.flush();
      cluster.awaitWhole();
      cluster.admin().call(new ClusterAdminRequest.SetMode(spare, NodeMode.IN_SERVICE));
      return DeviceContents.crc32c(device);
    }
  }

  /// Alternates between the first and last datanodes. They share a zone, so no data moves back
  /// afterwards.
  private void killADatanode(int run) throws IOException {
    var datanodes = cluster.nodes("datanode");
    var victim = run % 2 == 0 ? datanodes.getFirst() : datanodes.getLast();
    assertThat(holdersOfTheOpenExtent()).contains(victim);
    var slots = slots(full);
    assertThat(slots).allMatch(slot -> holders(slot).contains(victim), "on " + victim);
    var pids = slots.stream().map(ExtentMapEntry::pid).toList();

    long killed = kill(List.of(victim));
    writeToTheOpenExtent();
    times.note(Step.DATANODE_KILLED_WRITE, killed);
    awaitStep(
        Step.DATANODE_KILLED_SUSPECTED,
        killed,
        () -> cluster.status().datanodeStats(victim).isEmpty());
    awaitStep(Step.DATANODE_KILLED_DOWN, killed, () -> !datanode(victim).up());
    awaitStep(Step.DATANODE_KILLED_COPYING, killed, () -> hasCopiedFrom(pids));
    awaitStep(Step.DATANODE_KILLED_WHOLE, killed, () -> cluster.status().healing().degraded() == 0);

    cluster.start(victim);
    cluster.awaitWhole();
    // Otherwise the next repair would find most blocks already in place.
    cluster.awaitThat(
        () -> assertThat(datanode(victim).space().usedBytes()).isLessThan(EXTENT_BYTES / 4));
  }

  /// The writer's extent does not count: it is repaired before the datanode is declared down.
  private boolean hasCopiedFrom(List<Long> pids) throws IOException {
    var healing = cluster.status().healing();
    return healing.degraded() < pids.size()
        || healing.copies().stream()
            .anyMatch(copy -> pids.contains(copy.pid()) && copy.copiedBytes() > 0);
  }

  private void killTheLeader() throws IOException {
    var victim = leader();

    long killed = kill(List.of(victim));
    writeToANewExtent();
    times.note(Step.LEADER_KILLED_WRITE, killed);

    long applied = cluster.status().masters().appliedIndex();
    long started = System.nanoTime();
    cluster.start(victim);
    awaitStep(Step.MASTER_STARTED_FOLLOWS, started, () -> follows(victim, applied));
    cluster.awaitWhole();
  }

  private void killTheMajority() throws IOException {
    var leader = leader();
    var followers = cluster.nodes("master").stream().filter(node -> !node.equals(leader)).toList();
    var victims = List.of(leader, followers.getFirst());

    long killed = kill(victims);
    assertMarkedAsOld(followers.getLast());
    times.note(Step.MAJORITY_KILLED_MARKED_ANSWER, killed);

    long started = System.nanoTime();
    victims.forEach(cluster::start);
    var snapshot = UUID.randomUUID().toString();
    var of = new ClusterVolumeChange.SnapshotSpec(sparse, snapshot, snapshot, new TreeSet<>());
    writeToANewExtent();
    submit(new ClusterVolumeChange.Snapshot(List.of(of)));
    times.note(Step.MAJORITY_STARTED_ALL_WORKS, started);
    submit(new ClusterVolumeChange.Delete(snapshot));
    cluster.awaitWhole();
  }

  private void cutOffTheLeader() throws IOException {
    var victim = leader();

    long cut = cutOff(victim);
    writeToANewExtent();
    times.note(Step.LEADER_CUT_OFF_WRITE, cut);
    assertMarkedAsOld(victim);

    long applied = cluster.status().masters().appliedIndex();
    long repaired = repairLinks();
    awaitStep(Step.LEADER_RECONNECTED_FOLLOWS, repaired, () -> follows(victim, applied));
    cluster.awaitWhole();
  }

  private void cutOffADatanode() throws IOException {
    long cut = cutOff(holdersOfTheOpenExtent().getFirst());
    writeToTheOpenExtent();
    times.note(Step.DATANODE_CUT_OFF_WRITE, cut);

    repairLinks();
    cluster.awaitWhole();
  }

  private void killTheGateway() throws IOException {
    writeToTheOpenExtent();
    var victim = cluster.nodes("gateway").get(gateway);

    try (var _ = writer) {
      long killed = kill(List.of(victim));
      gateway = 1 - gateway;
      writer = connect(sparse);
      writeToTheOpenExtent();
      times.note(Step.GATEWAY_KILLED_WRITE, killed);
    }

    cluster.start(victim);
    cluster.awaitWhole();
  }

  /// Returns the [System#nanoTime] just before the kill.
  private long kill(List<String> nodes) {
    long before = System.nanoTime();
    cluster.kill(nodes);
    return before;
  }

  /// Isolates a node from all other nodes, but not from the test. Returns the [System#nanoTime]
  /// from which its packets are dropped.
  private long cutOff(String node) {
    cluster.nodes().stream()
        .filter(other -> !other.equals(node))
        .forEach(other -> cluster.machine(node).cutTowards(cluster.machine(other)));
    return System.nanoTime();
  }

  private long repairLinks() {
    long before = System.nanoTime();
    cluster.nodes().forEach(node -> cluster.machine(node).repairLinks());
    return before;
  }

  /// Requires the masters to commit a log entry.
  private void writeToANewExtent() throws IOException {
    extent++;
    blocksOfExtent = 0;
    writeToTheOpenExtent();
  }

  private void writeToTheOpenExtent() throws IOException {
    long offset = extent * EXTENT_BYTES + (long) blocksOfExtent++ * BLOCK_BYTES;
    writer.writeThrough(offset, MemorySegment.ofArray(block(extent)));
  }

  private static byte[] block(int extent) {
    return DeviceContents.random(new Random(extent), BLOCK_BYTES);
  }

  private List<String> holdersOfTheOpenExtent() throws IOException {
    writeToTheOpenExtent();
    cluster.awaitWhole();
    writeToTheOpenExtent();
    return holders(slots(sparse).getLast());
  }

  private boolean follows(String master, long appliedIndex) throws IOException {
    var own =
        cluster
            .admin()
            .call(
                cluster.endpoint(master),
                new ClusterAdminRequest.GetStatus(true),
                Duration.ofSeconds(2))
            .masters();
    return own.leader() != null && own.appliedIndex() >= appliedIndex;
  }

  private void assertMarkedAsOld(String master) {
    var url = "http://%s/api/v1/cluster/status".formatted(cluster.endpoint(master));
    assertThat(
            ExternalTool.named("curl").run("-fsS", "--noproxy", "*", url).expectSuccess().stdout())
        .contains("\"stale\":true");
  }

  private void awaitStep(Step step, long sinceNanos, Callable<Boolean> hasCome) {
    await(step.name())
        .atMost(TestTimeouts.HANG)
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(LOOK_AGAIN)
        .ignoreExceptionsInstanceOf(ClusterException.class)
        .until(hasCome);
    times.note(step, sinceNanos);
  }

  private String leader() throws IOException {
    return cluster.status().masters().self();
  }

  private ClusterStatus.DatanodeInfo datanode(String name) throws IOException {
    return cluster.status().datanodes().stream()
        .filter(datanode -> datanode.status().node().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private List<ExtentMapEntry> slots(String volume) throws IOException {
    var list = new ClusterAdminRequest.ListExtents(volume, 0, volume.equals(full) ? 4 : extent + 1);
    return cluster.admin().call(list).extents().stream().map(each -> each.slot()).toList();
  }

  private static List<String> holders(ExtentMapEntry slot) {
    return slot.current().stream().map(replica -> replica.node()).toList();
  }

  private void create(String volume, long sizeBytes) {
    var options = ClusterVolumeChange.Options.thin(3);
    submit(new ClusterVolumeChange.Create(volume, volume, sizeBytes, options, new TreeSet<>()));
  }

  private void submit(ClusterVolumeChange change) {
    var request = new ClusterAdminRequest.Submit(UUID.randomUUID().toString(), change);
    cluster.awaitThat(() -> cluster.admin().call(request));
  }

  private NbdClient connect(String volume) throws IOException {
    return NbdClient.connect(cluster.gateways().get(gateway), volume);
  }
}
