package io.lumeo.server;

import static io.lumeo.server.ClusterFixture.BLOCK;
import static io.lumeo.server.ClusterFixture.EXTENT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Pinned and hot volumes, on a real datanode that gets a performance tier.
@Slow
class PinnedVolumesTest {
  private static final String CREATE = "volume create %s %s -O replicas=1,pinned";

  @Test
  void pinnedVolumeRequiresTierAndReservesAndReleasesSpace(
      @TempDir(factory = TmpfsTempDirFactory.class) Path directory) throws Exception {
    try (var cluster = ClusterFixture.start(directory, 1, 1);
        var admin = ClusterAdminClient.open(cluster.nodes().credentials())) {
      cluster.refused(ExitCode.OUT_OF_SPACE, CREATE.formatted("hot", "256M"));
      assertThat(cluster.lumeo("cluster tiers")).contains("No datanode has a performance tier");
      addFastDisk(cluster, directory.resolve("fast"), 2 * EXTENT);
      await().until(() -> tier(admin) != null);

      cluster.lumeo(CREATE.formatted("hot", "256M"));
      assertThat(cluster.lumeo("cluster tiers"))
          .containsPattern("datanode-1 +512 MiB +0 B +0 B +256 MiB +no")
          .containsPattern("hot +0 B +0 B +0% +yes");
      cluster.write("hot", 0, 1);

      assertThat(cluster.lumeo("volume show hot")).containsPattern("pinned: +yes");
      await()
          .until(
              () -> new DatanodeStatus.TierUsage(2 * EXTENT, 0, BLOCK, EXTENT).equals(tier(admin)));
      assertTierIsShown(cluster);
      cluster.refused(ExitCode.OUT_OF_SPACE, CREATE.formatted("next", "256M"));
      assertThat(cluster.read("hot", 0)).isEqualTo(1);

      cluster.lumeo("volume delete hot --now --yes");
      await().untilAsserted(() -> cluster.lumeo(CREATE.formatted("next", "256M")));
    }
  }

  /// A move between real stores with checksums, a log and a cache.
  @Test
  void aVolumeThatIsWrittenOftenIsPromotedWhileItIsWritten(
      @TempDir(factory = TmpfsTempDirFactory.class) Path directory) throws Exception {
    try (var cluster = ClusterFixture.start(directory, 1, 1)) {
      var random = new Random(1);
      var expected = new byte[64 << 20];
      random.nextBytes(expected);
      cluster.lumeo("volume create db 64M -O replicas=1");
      try (var device = cluster.connect("db")) {
        for (int offset = 0; offset < expected.length; offset += 1 << 20) {
          device.writeThrough(offset, MemorySegment.ofArray(expected).asSlice(offset, 1 << 20));
        }
      }
      cluster.awaitUnused("db");
      addFastDisk(cluster, directory.resolve("fast"), 2 * EXTENT);
      cluster.awaitHealthy();

      try (var device = cluster.connect("db")) {
        await()
            .pollInterval(Duration.ofMillis(1))
            .until(() -> {
              for (int i = 0; i < 100; i++) {
                var page =
                    MemorySegment.ofArray(expected)
                        .asSlice(4096L * random.nextInt(expected.length / 4096), 4096);
                device.writeThrough(page.address(), page.fill((byte) random.nextInt()));
              }
              return !cluster.administration().tiers().volumes().isEmpty();
            });
        var actual = new byte[expected.length];
        for (int offset = 0; offset < actual.length; offset += 1 << 20) {
          device.read(offset, MemorySegment.ofArray(actual).asSlice(offset, 1 << 20));
        }
        assertThat(Arrays.mismatch(actual, expected)).isEqualTo(-1);
      }
    }
  }

  private static void assertTierIsShown(ClusterFixture cluster) throws Exception {
    assertThat(cluster.lumeo("cluster tiers"))
        .containsPattern("datanode-1 +fast +performance +512 MiB +256 KiB +online")
        .containsPattern("datanode-1 +512 MiB +0 B +256 KiB +256 MiB +no")
        .containsPattern("hot +256 KiB +256 KiB +100% +yes");
    assertThat(cluster.run("cluster status").output())
        .contains("512 MiB valid, 0 B thin, 256 KiB pinned of 256 MiB reserved");
    assertThat(cluster.lumeo("volume show hot")).containsPattern("performance tier percent: +100");
    assertThat(get(cluster, "datanode-1", "/metrics"))
        .containsPattern("lumeofs_disk_performance_tier\\{.*disk=\"fast\".*} 1")
        .containsPattern("lumeofs_tier_pinned_bytes\\{.*} 262144")
        .containsPattern("lumeofs_tier_throttled\\{.*} 0");
    assertThat(get(cluster, "master-1", "/metrics"))
        .containsPattern(
            "lumeofs_volume_tier_ratio\\{.*%s.*} 1".formatted(cluster.volume("hot").uuid()));
    assertThat(get(cluster, "master-1", "/api/v1/nodes"))
        .contains("\"thick_used_bytes\":262144", "\"throttled\":false");
  }

  private static String get(ClusterFixture cluster, String name, String path) throws IOException {
    var node = cluster.nodes().layout().node(name);
    try (var body = URI.create("http://" + node.endpoint() + path).toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static void addFastDisk(ClusterFixture cluster, Path directory, long bytes)
      throws IOException {
    var node = cluster.nodes().layout().node("datanode-1");
    var role = (NodeConfiguration.DatanodeConfig) node.role();
    var disks =
        List.of(
            role.disks().getFirst(),
            new NodeConfiguration.DiskConfig("fast", directory, bytes, true));
    cluster.nodes().stop(node.id());
    cluster.nodes().start(node.withRole(role.withDisks(disks)));
  }

  private static DatanodeStatus.@Nullable TierUsage tier(ClusterAdminClient admin)
      throws IOException {
    return admin
        .call(new ClusterAdminRequest.GetStatus(false))
        .datanodes()
        .getFirst()
        .status()
        .performance();
  }
}
