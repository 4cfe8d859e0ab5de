package io.lumeo.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.common.DurableFiles;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.SmallTmpfs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The status of masters whose disks are nearly full or damaged. Needs root.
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

        awaitProblems(admin);
      }
    }
    assertThat(fatal).isEmpty();
  }

  @Test
  void leaderReportsTheDamageAndTheFullDiskOfAFollower(@TempDir Path directory) throws IOException {
    var topology = new LocalCluster.ClusterTopology(3, 0, 0, LocalCluster.randomLoopback());
    var layout = LocalCluster.create(new ClusterAdminDirectory(directory.resolve("c")), topology);
    try (var cluster = InProcessCluster.start(layout);
        var admin = ClusterAdminClient.open(cluster.credentials())) {
      var follower = layout.node("master-3");
      var data = follower.dataDirectory();
      cluster.stop(follower.id());
      var moved = Files.move(data, directory.resolve("moved"));
      try (var _ = SmallTmpfs.mount(data, 1024)) {
        ExternalTool.named("cp").run("-aT", moved, data).expectSuccess();
        Files.writeString(data.resolve("raft.seal"), "damaged");
        cluster.start(follower);
        awaitProblems(admin, ProblemCode.MASTER_RECOVERED);
        assertThat(status(admin).problems().getFirst().message())
            .contains("master-3", "raft.damaged-1");

        DurableFiles.deleteRecursively(data.resolve("raft.damaged-1"));
        ExternalTool.named("mount").run("-o", "remount,size=128m", data).expectSuccess();
        awaitProblems(admin, ProblemCode.FOLLOWER_DISK_FULL);

        ExternalTool.named("mount").run("-o", "remount,size=1g", data).expectSuccess();
        awaitProblems(admin);
        cluster.stop(follower.id());
      }
    }
  }

  private static void awaitProblems(ClusterAdminClient admin, ProblemCode... codes) {
    await()
        .atMost(TestTimeouts.HANG)
        .untilAsserted(() -> assertThat(problems(admin)).containsExactly(codes));
  }

  private static List<ProblemCode> problems(ClusterAdminClient admin) throws IOException {
    return status(admin).problems().stream().map(Problem::code).toList();
  }

  private static ClusterStatus status(ClusterAdminClient admin) throws IOException {
    return admin.call(
        new ClusterAdminRequest.GetStatus(false), TestTimeouts.HANG, TestTimeouts.HANG);
  }
}
