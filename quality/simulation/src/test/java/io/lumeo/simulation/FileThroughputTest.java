package io.lumeo.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/// How the uploads of one gateway use the disks of a cluster, in simulated time.
class FileThroughputTest {
  /// As in production, a span has 32 blocks and a segment 32 spans.
  private static final ExtentGeometry GEOMETRY = new ExtentGeometry(16, 1024);

  private static final int SPAN = FileSpan.maxBytes(GEOMETRY);
  private static final String GATEWAY = "gateway-1";

  /// A block stands for 256 KiB, so a disk writes 125 MiB/s.
  private static final Duration BLOCK_TIME = Duration.ofMillis(2);

  @SeededTest(seeds = 3)
  void sixDatanodesAreNearlyTwiceAsFastAsThree(Random random) throws IOException {
    double three = new Uploads(random, 3).seconds(8, 32, SPAN);
    double six = new Uploads(random, 6).seconds(8, 32, SPAN);
    assertThat(three / six).isGreaterThan(1.9);
  }

  @SeededTest(seeds = 2)
  void uploadsAvoidASlowDatanodeAlthoughTheirSegmentsOverlap(Random random) throws IOException {
    double three = new Uploads(random, 3).slowDown("datanode-3").seconds(8, 4, SPAN);
    double four = new Uploads(random, 4).slowDown("datanode-3").seconds(8, 4, SPAN);
    assertThat(three / four).isGreaterThan(1.5);
  }

  @SeededTest(seeds = 2)
  void moreSegmentsAreOpenedOnlyIfTheyHelp(Random random) throws IOException {
    assertThat(new Uploads(random, 6).segments(8, 2, SPAN)).isBetween(2L, 4L);
    assertThat(new Uploads(random, 3).segments(4, 4, SPAN)).as("three datanodes").isEqualTo(1);
    assertThat(new Uploads(random, 6).segments(1, 16, SPAN)).as("one client").isEqualTo(1);
    assertThat(new Uploads(random, 6).segments(16, 4, 1)).as("small files").isEqualTo(1);
  }

  /// Clients that each upload one file after another, to datanodes with a disk of their own.
  private static final class Uploads {
    private final Random random;
    private final SimulatedCluster cluster;
    private final SimulatedFileClients clients;
    private final Map<String, Long> diskFreeNanos = new HashMap<>();
    private final Map<String, Integer> slowdowns = new HashMap<>();
    private final List<FileVersion> files = new ArrayList<>();
    private final Map<String, byte[]> contents = new HashMap<>();

    Uploads(Random random, int datanodes) {
      this.random = random;
      cluster =
          new SimulatedCluster(
              random,
              new SimulatedCluster.Shape(
                  GEOMETRY, 1, datanodes, 1, 1, 100 * GEOMETRY.extentBytes()));
      clients = new SimulatedFileClients(cluster);
      cluster.intercept((from, to, request, service) ->
          request instanceof DatanodeRequest.Write write
              ? afterDiskTime(to, write, service.handle(from, request))
              : service.handle(from, request));
    }

    Uploads slowDown(String datanode) {
      slowdowns.put(datanode, 4);
      return this;
    }

    double seconds(int clientCount, int filesEach, int sizeBytes) throws ClusterException {
      long began = cluster.clock.nanos();
      var running = new ArrayList<CompletableFuture<?>>();
      for (int client = 0; client < clientCount; client++) {
        CompletableFuture<?> last = CompletableFuture.completedFuture("");
        for (int file = 0; file < filesEach; file++) {
          var path = client + "/" + file;
          last = last.thenCompose(_ -> put(path, sizeBytes));
        }
        running.add(last);
      }
      long ended =
          cluster.await(
              CompletableFuture.allOf(running.toArray(CompletableFuture<?>[]::new))
                  .thenApply(_ -> cluster.clock.nanos()));
      for (var file : files) {
        assertThat(cluster.await(clients.read(GATEWAY, file))).isEqualTo(contents.get(file.path()));
      }
      return (ended - began) / 1e9;
    }

    long segments(int clientCount, int filesEach, int sizeBytes) throws ClusterException {
      var _ = seconds(clientCount, filesEach, sizeBytes);
      return cluster.call(new ClusterFileRequest.GetTotals()).segments();
    }

    private CompletableFuture<?> put(String path, int sizeBytes) {
      var bytes = new byte[sizeBytes];
      random.nextBytes(bytes);
      contents.put(path, bytes);
      return clients
          .put(GATEWAY, path, bytes)
          .thenAccept(reply -> files.add(Objects.requireNonNull(reply.version())));
    }

    /// Delays the reply until the datanode's disk has written this request and all earlier ones.
    private CompletableFuture<? extends Record> afterDiskTime(
        String datanode, DatanodeRequest.Write write, CompletableFuture<? extends Record> reply) {
      long now = cluster.clock.nanos();
      long busyNanos = BLOCK_TIME.toNanos() * write.data().byteSize() / GEOMETRY.blockBytes();
      busyNanos *= slowdowns.getOrDefault(datanode, 1);
      long doneNanos = Math.max(now, diskFreeNanos.getOrDefault(datanode, 0L)) + busyNanos;
      diskFreeNanos.put(datanode, doneNanos);
      var written = new CompletableFuture<Boolean>();
      cluster
          .loop(datanode)
          .schedule(Duration.ofNanos(doneNanos - now), () -> written.complete(true));
      return written.thenCompose(_ -> reply);
    }
  }
}
