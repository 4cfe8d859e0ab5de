package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.network.CertificateAuthority;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.compatibility.DeviceContents;
import io.lumeo.server.InProcessCli;
import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Replaces masters with CLI commands while a client writes.
@Nightly
@Tag("consensus")
@Tag("master")
@Tag("cli")
@Tag("service")
class MasterReplacementIT {
  private static final int BYTES = 4096;

  @TempDir Path directory;

  @Test
  void aMasterIsAddedByHandAndTheLeaderIsRemoved() throws Exception {
    try (var cluster = ServedCluster.in(directory, 3);
        var thread = Executors.newSingleThreadExecutor()) {
      cluster.createVolume("volume", 1L << 30);
      var enough = new CountDownLatch(1);
      var writer = thread.submit(() -> keepWriting(cluster, enough));
      try {
        var address = startFourthMaster(cluster);
        cluster.lumeo("cluster add-master master-4 %1$s:19004 %1$s:19104".formatted(address));
        assertThat(members(cluster)).hasSize(4).contains("master-4");

        var leader = cluster.leader();
        await()
            .until(() -> {
              InProcessCli.run(
                  "cluster", "remove", leader, "--yes", "--dir", cluster.nodes().directory());
              return !members(cluster).contains(leader);
            });
        cluster.nodes().stop(leader);
        assertThat(members(cluster)).hasSize(3);

        // The two that are left are a majority only if both changes have taken effect.
        cluster.nodes().stop(members(cluster).getFirst());
        cluster.createSnapshot("snapshot", "volume");
      } finally {
        enough.countDown();
      }

      int count = writer.get();
      try (var device = cluster.connect("volume")) {
        for (int number = 0; number < count; number++) {
          assertThat(DeviceContents.read(device, offset(number), BYTES)).isEqualTo(block(number));
        }
      }
    }
  }

  /// Starts a master without peers, so that it does not ask to join. Returns its address.
  private String startFourthMaster(ServedCluster cluster) throws IOException {
    var address = cluster.nodes().layout().node("master-1").address();
    var text =
        "{node_id: master-4, address: %s, port: 19004, data_dir: master-4, election_timeout: %d}"
            .formatted(address, ServedCluster.ELECTION_MILLIS);
    var node =
        NodeConfiguration.read(
            Files.writeString(directory.resolve("4.yaml"), text), PeerIdentity.Role.MASTER);
    var first = cluster.nodes().layout().node("master-1").certificates();
    CertificateAuthority.load(first).enroll(node.peer(), node.certificates());
    cluster.nodes().start(node);
    return address;
  }

  private static List<String> members(ServedCluster cluster) throws IOException {
    return cluster.status().masters().members().stream()
        .map(ReplicatedLog.RaftMember::node)
        .toList();
  }

  /// Returns the number of blocks written.
  private static int keepWriting(ServedCluster cluster, CountDownLatch enough)
      throws IOException, InterruptedException {
    try (var device = cluster.connect("volume")) {
      int count = 0;
      do {
        device.writeThrough(offset(count), MemorySegment.ofArray(block(count)));
        count++;
      } while (!enough.await(100, TimeUnit.MILLISECONDS));
      return count;
    }
  }

  /// Rotates through four extents.
  private static long offset(int number) {
    return number % 4 * ExtentGeometry.STANDARD.extentBytes() + (long) (number / 4) * BYTES;
  }

  private static byte[] block(int number) {
    return DeviceContents.random(new Random(number), BYTES);
  }
}
