package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.protocol.files.ClusterFileHealth;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.store.JournaledExtentStore;
import io.lumeo.testing.Nightly;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;

/// Tests the CLI with a file slightly larger than two segments, on nine real datanodes.
@Nightly
class LargeFileTest {
  private static final int PART_BYTES = 16 << 20;
  private static final int SEGMENTS = 3;
  private static final long SIZE_BYTES = 2 * ClusterFixture.EXTENT + (9 << 20) + 5;
  private static final Duration TIMEOUT = Duration.ofMinutes(20);

  @TempDir(factory = TempDirFactory.Standard.class)
  Path directory;

  private ClusterFixture cluster;
  private ClusterAdminClient admin;

  @BeforeEach
  void start() throws Exception {
    cluster = ClusterFixture.start(directory, 1, 9);
    admin = ClusterAdminClient.open(cluster.nodes().credentials());
  }

  @AfterEach
  void stop() throws IOException {
    admin.close();
    cluster.close();
  }

  @Test
  @Timeout(value = 1, unit = TimeUnit.DAYS) // each wait has its own timeout
  void itIsResumedCodedRepairedAndOutlivesThreeOfItsDatanodes() throws Exception {
    assertThat(cluster.lumeo("client rule archive/ --erasure-coding 6+3")).doesNotContain("zone");
    // With eight machines in service it stays replicated.
    ask(new ClusterAdminRequest.SetMode("datanode-9", NodeMode.MAINTENANCE));
    var file = uploadWithABreak();
    requireSame();
    assertThat(health(file).erasureCodedBytes()).isZero();

    ask(new ClusterAdminRequest.SetMode("datanode-9", NodeMode.IN_SERVICE));
    awaitCoded(file);
    assertThat(Objects.requireNonNull(segmentAt(file, 0).stripe()).blocks())
        .as("full, except for less than one span")
        .isBetween(1024 - 32, 1024);

    spoilAFragment(segmentAt(file, SIZE_BYTES - 1));
    var repair = cluster.run("client verify archive/large");
    assertThat(repair.output()).contains("are inconsistent", "and was repaired");
    assertThat(repair.exitCode()).isEqualTo(ExitCode.DAMAGED.code());
    awaitCoded(file);

    var lost = List.of("datanode-1", "datanode-4", "datanode-7");
    for (var node : lost) {
      cluster.nodes().stop(node);
      empty(disk(node));
    }
    requireSame();
    until(() -> health(file).missingFragments().size() == SEGMENTS * lost.size());
    var incomplete = cluster.run("client verify archive/large");
    assertThat(incomplete.exitCode()).isEqualTo(ExitCode.UNREACHABLE.code());
    assertThat(incomplete.output().lines()).as("a line for each range").hasSizeLessThan(40);

    for (var node : lost) {
      cluster.nodes().start(node);
    }
    // Until the masters query those datanodes, they assume that the fragments still exist.
    until(() -> health(file).state() == ClusterFileHealth.State.HEALTHY && isRefilled(lost));
    assertThat(cluster.lumeo("client verify archive/large")).contains("passed verification");
  }

  /// Resumes an upload that has twenty valid parts and one part that does not match the file.
  private FileVersion uploadWithABreak() throws IOException {
    var random = new SplittableRandom(1);
    var part = new byte[PART_BYTES];
    try (var files = ClusterFileStore.open(admin);
        var out = Files.newOutputStream(directory.resolve("large"))) {
      long upload = files.beginUpload("archive/large", Map.of()).id();
      for (int number = 1; (number - 1L) * PART_BYTES < SIZE_BYTES; number++) {
        random.nextBytes(part);
        out.write(part, 0, (int) Math.min(PART_BYTES, SIZE_BYTES - (number - 1L) * PART_BYTES));
        if (number <= 21) {
          var body = new ByteArrayInputStream(part, 0, number <= 20 ? PART_BYTES : 100);
          files.putPart(upload, number, body, () -> "");
        }
      }
    }
    cluster.lumeo("client upload DIR/large archive/ --resumable");
    try (var files = ClusterFileStore.open(admin)) {
      assertThat(files.totals().liveBytes()).isEqualTo(SIZE_BYTES);
      assertThat(files.totals().garbageBytes()).as("sent twice").isLessThan(PART_BYTES);
      return files.head("archive/large").orElseThrow();
    }
  }

  private void requireSame() throws IOException {
    cluster.lumeo("client download archive/large DIR/copy --yes");
    assertThat(Files.mismatch(directory.resolve("large"), directory.resolve("copy"))).isEqualTo(-1);
  }

  private void awaitCoded(FileVersion file) {
    until(() -> {
      ask(new ClusterFileRequest.SealForEncoding());
      return health(file).erasureCodedBytes() == SIZE_BYTES
          && ask(new ClusterAdminRequest.GetStatus(false)).space().usedBytes() < SIZE_BYTES * 1.6;
    });
  }

  /// Corrupts a fragment through its store, so that the store's checksum stays valid.
  private void spoilAFragment(FileSegment segment) throws IOException {
    var fragment = Objects.requireNonNull(segment.stripe()).fragments().get(1);
    var node = fragment.current().getFirst().node();
    ask(new ClusterAdminRequest.SetMode(node, NodeMode.MAINTENANCE));
    cluster.nodes().stop(node);
    try (var store = JournaledExtentStore.open(disk(node), 32L << 30, ExtentGeometry.STANDARD)) {
      store.write(fragment.pid(), 0, MemorySegment.ofArray(new byte[4096]));
      store.flush();
    }
    cluster.nodes().start(node);
    cluster.nodes().awaitReady();
    ask(new ClusterAdminRequest.SetMode(node, NodeMode.IN_SERVICE));
  }

  private boolean isRefilled(List<String> nodes) throws Exception {
    for (var node : nodes) {
      var address = cluster.nodes().layout().node(node).endpoint();
      var status =
          admin.call(address, new DatanodeRequest.InspectReplicas(List.of()), TIMEOUT).status();
      var all = new DatanodeRequest.ListReplicas(status.incarnation(), 0, 0, 100);
      var replicas = admin.call(address, all, TIMEOUT).replicas();
      if (replicas.stream().filter(it -> it.state() == ReplicaState.COMPLETE).count() < SEGMENTS) {
        return false;
      }
    }
    return true;
  }

  private FileSegment segmentAt(FileVersion file, long position) throws IOException {
    return ask(new ClusterFileRequest.LocateSpans(file.id(), position)).segments().getFirst();
  }

  private ClusterFileHealth health(FileVersion file) throws IOException {
    return ask(new ClusterFileRequest.GetHealth(file.id()));
  }

  private <R extends Record> R ask(ClusterRequest<R> request) throws IOException {
    return admin.call(request, Duration.ofMinutes(1), TIMEOUT);
  }

  private Path disk(String node) {
    return cluster.nodes().layout().node(node).dataDirectory().resolve("disk-1");
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(TIMEOUT).pollInterval(Duration.ofSeconds(1)).until(condition);
  }

  private static void empty(Path disk) throws IOException {
    try (var paths = Files.walk(disk)) {
      for (var path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
