package io.lumeo.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.SmallTmpfs;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A master on a full file system. Needs root.
class NodeSupervisorIT {
  private static final Duration BRIEFLY = Duration.ofSeconds(3);

  private final List<Throwable> fatal = new CopyOnWriteArrayList<>();

  @Test
  void aMasterOutlastsAFullDiskWithAllThatItCommitted(@TempDir Path directory) throws IOException {
    try (var disk = SmallTmpfs.mount(directory.resolve("disk"), 32)) {
      var cluster = new ClusterAdminDirectory(disk.directory().resolve("cluster"));
      var master =
          LocalCluster.create(
                  cluster, new LocalCluster.ClusterTopology(1, 0, 0, LocalCluster.randomLoopback()))
              .node("master-1");
      try (var admin = ClusterAdminClient.open(cluster.credentials())) {
        long committed = 7 << 20;
        try (var _ = NodeSupervisor.start(master, fatal::add)) {
          admin.call(
              new ClusterAdminRequest.LimitRepair(committed), TestTimeouts.HANG, TestTimeouts.HANG);
          disk.fill();
          // Until what the log had reserved is used up, and the master has closed its port.
          while (listens(master)) {
            assertThatThrownBy(() -> admin.call(bulky(), BRIEFLY, BRIEFLY))
                .isInstanceOf(IOException.class);
          }
          disk.free();
          assertThat(limit(admin)).isEqualTo(committed);
        }

        disk.fill();
        try (var _ = NodeSupervisor.start(master, fatal::add)) {
          disk.free();
          assertThat(limit(admin)).isEqualTo(committed);
        }
      }
    }
    assertThat(fatal).isEmpty();
  }

  /// Uses space in the log, whether or not the state machine accepts it.
  private static ClusterAdminRequest.Submit bulky() {
    var change =
        new ClusterVolumeChange.Update(
            "none", null, List.of("x".repeat(20_000)), List.of(), null, null);
    return new ClusterAdminRequest.Submit(UUID.randomUUID().toString(), change);
  }

  private static boolean listens(NodeConfiguration node) {
    try (var _ = new Socket(node.address(), node.port())) {
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  private static long limit(ClusterAdminClient admin) throws IOException {
    return admin
        .call(new ClusterAdminRequest.GetStatus(false), TestTimeouts.HANG, TestTimeouts.HANG)
        .healing()
        .bytesPerSecond();
  }
}
