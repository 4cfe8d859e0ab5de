package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.Launcher;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Starts real processes with wrong dates, by libfaketime.
@Nightly
@Tag("network")
@Tag("master")
class WrongDateIT {
  @TempDir Path directory;

  private int days;

  @Test
  void aClusterSurvivesWrongDatesAndALongShutdown() throws IOException {
    var layout =
        LocalCluster.create(
            new ClusterAdminDirectory(directory),
            new LocalCluster.ClusterTopology(2, 1, 1, LocalCluster.randomLoopback()));
    try (var cluster = ProcessCluster.start(layout, _ -> faketime())) {
      cluster.createVolume("volume", 1 << 20, 1);
      var backups = directory.resolve("backups");
      lumeo("cluster", "backup", backups, "--dir", directory).expectSuccess();

      restart(cluster, 60);
      cluster.awaitReady();
      lumeo("cluster", "backup", backups, "--keep", "7d", "--dir", directory).expectSuccess();
      assertThat(backups.resolve("snapshots").toFile().list()).hasSize(2);

      restart(cluster, 3650);
      awaitApprovalRequests(cluster);

      restart(cluster, -20_000);
      await().atMost(TestTimeouts.HANG).until(() -> cluster.logs().contains("set the date"));

      restart(cluster, 0);
      cluster.awaitReady();
      assertThat(cluster.call(new ClusterAdminRequest.GetTime()).isTrusted()).isTrue();

      restart(cluster, 500);
      awaitApprovalRequests(cluster);
      assertThat(lumeo("cluster", "status", "--dir", directory).stderr())
          .contains("lumeo cluster credentials");
      lumeo(
              "cluster",
              "credentials",
              directory,
              "--config",
              directory.resolve("configs/master-2.json"))
          .expectSuccess();
      lumeo("cluster", "approve", "--yes", "--dir", directory).expectSuccess();
      cluster.awaitReady();
      lumeo("volume", "show", "volume", "--dir", directory).expectSuccess();
    }
  }

  private static void awaitApprovalRequests(ProcessCluster cluster) {
    for (var node : List.of("datanode-1", "gateway-1")) {
      await()
          .atMost(TestTimeouts.HANG)
          .untilAsserted(() ->
              assertThat(cluster.process(node).output())
                  .contains("awaits approval", "lumeo cluster approve"));
    }
  }

  private void restart(ProcessCluster cluster, int offsetDays) {
    var nodes = cluster.layout().nodes().stream().map(NodeConfiguration::id).toList();
    cluster.kill(nodes);
    days = offsetDays;
    nodes.forEach(cluster::start);
  }

  private ExternalTool.Result lumeo(Object... arguments) {
    var command = new ArrayList<>(faketime());
    command.add(Launcher.path());
    return ExternalTool.of(command)
        .with("JAVA_HOME", System.getProperty("java.home"))
        .with("RESTIC_PASSWORD", "secret")
        .run(arguments);
  }

  /// The `faketime` program would fork, so that signals would miss the node. The library's
  /// workaround for glibc would make every timed wait of the JVM spin.
  private List<String> faketime() {
    return List.of(
        "env",
        "LD_PRELOAD=/usr/$LIB/faketime/libfaketime.so.1",
        "FAKETIME=%+dd".formatted(days),
        "FAKETIME_DONT_FAKE_MONOTONIC=1",
        "FAKETIME_FORCE_MONOTONIC_FIX=0");
  }
}
