package io.lumeo.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.SmallTmpfs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A master on a file system that is smaller than its reserve. Needs root.
class MasterDiskMonitorIT {
  private final List<Throwable> fatal = new CopyOnWriteArrayList<>();

  @Test
  void clusterWithoutFilesReportsANearlyFullDiskUntilItIsExtended(@TempDir Path directory)
      throws IOException {
    try (var _ = SmallTmpfs.mount(directory, 64)) {
      var cluster = new ClusterAdminDirectory(directory.resolve("cluster"));
      var topology = new LocalCluster.ClusterTopology(1, 0, 0, LocalCluster.randomLoopback());
      var master = LocalCluster.create(cluster, topology).node("master-1");
      try (var _ = NodeSupervisor.start(master, fatal::add);
          var admin = ClusterAdminClient.open(cluster.credentials())) {
        assertThat(problems(admin)).containsExactly(ProblemCode.MASTER_DISK_FULL);

        ExternalTool.named("mount").run("-o", "remount,size=1g", directory).expectSuccess();

        await()
            .atMost(TestTimeouts.HANG)
            .untilAsserted(() -> assertThat(problems(admin)).isEmpty());
      }
    }
    assertThat(fatal).isEmpty();
  }

  private static List<ProblemCode> problems(ClusterAdminClient admin) throws IOException {
    var status =
        admin.call(new ClusterAdminRequest.GetStatus(false), TestTimeouts.HANG, TestTimeouts.HANG);
    return status.actionRequired().stream().map(Problem::code).toList();
  }
}
