package io.lumeo.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.testing.SeededTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Deleting files makes room in a full cluster, again and again.
class FullClusterTest {
  private static final String GATEWAY = "gateway-1";
  private static final ExtentGeometry GEOMETRY = new ExtentGeometry(16, 64);
  private static final int SPAN = FileSpan.maxBytes(GEOMETRY);

  private final Map<String, byte[]> files = new LinkedHashMap<>();
  private int names;

  @SeededTest(seeds = 8, nightly = 200)
  void uploadsLeaveTheReserveToCompaction(Random random) throws ClusterException {
    long diskBytes =
        GEOMETRY.extentBytes() * 6
            + random.nextLong(3 * GEOMETRY.extentBlocks()) * GEOMETRY.blockBytes();
    var cluster =
        new SimulatedCluster(
            random,
            new SimulatedCluster.Shape(GEOMETRY, 3, 3 + random.nextInt(2), 2, 1, diskBytes));
    var clients = new SimulatedFileClients(cluster);
    fill(cluster, clients, random);
    for (int round = 0; round < 3; round++) {
      cluster.run(Duration.ofSeconds(10));
      for (var node : cluster.state().nodes()) {
        assertThat(cluster.state().freeBytes(node.id())).as(node.id()).isGreaterThan(-2L * SPAN);
      }
      int ofFour = random.nextBoolean() ? 1 : 3;
      long deletedBytes = delete(cluster, ofFour);
      if (ofFour == 1 || random.nextBoolean()) {
        cluster.await(clients.on("gateway-2", it -> it.collect((_, _) -> {})));
      }
      cluster.run(Duration.ofMinutes(2));

      assertThat(fill(cluster, clients, random))
          .as("%d of 4 deleted", ofFour)
          .isGreaterThan(deletedBytes / 3);
    }
    for (var file : files.entrySet()) {
      var version = cluster.state().namespace().head(file.getKey()).orElseThrow();
      assertThat(cluster.await(clients.read(GATEWAY, version))).isEqualTo(file.getValue());
    }
  }

  @Test
  void anErasureCodedSegmentIsCompactedOnlyIfItsReplicatedCopyIsSmaller() throws ClusterException {
    var it = new ErasureCodingFixture(new Random(1), 6, 4, 2);
    var ids = new ArrayList<Long>();
    for (int i = 0; i < 8; i++) {
      ids.add(it.upload(ErasureCodingFixture.GEOMETRY.blockBytes()));
    }
    it.seal();
    it.awaitStable();

    for (int deleted = 1; deleted < 8; deleted++) {
      it.change(new ClusterFileChange.Purge(ids.get(deleted)));
      it.cluster.call(new ClusterFileRequest.Collect());
      assertThat(it.cluster.state().files().segmentsWithGarbage(Long.MAX_VALUE))
          .hasSize(deleted > 4 ? 1 : 0);
    }
  }

  private long delete(SimulatedCluster cluster, int ofFour) throws ClusterException {
    long bytes = 0;
    int index = 0;
    for (var path : List.copyOf(files.keySet())) {
      if (index++ % 4 < ofFour) {
        var version = cluster.state().namespace().head(path).orElseThrow();
        cluster.call(
            new ClusterFileRequest.ApplyChange(
                version.id(), new ClusterFileChange.Purge(version.id())));
        files.remove(path);
        bytes += version.sizeBytes();
      }
    }
    return bytes;
  }

  private long fill(SimulatedCluster cluster, SimulatedFileClients clients, Random random) {
    long total = 0;
    try {
      while (true) {
        var bytes = new byte[random.nextInt(1, SPAN)];
        random.nextBytes(bytes);
        var path = "file-" + names++;
        cluster.await(clients.put(GATEWAY, path, bytes));
        files.put(path, bytes);
        total += bytes.length;
      }
    } catch (ClusterException e) {
      assertThat(e).hasMessageContainingAll("the cluster is full", "garbage", "trash");
      return total;
    }
  }
}
