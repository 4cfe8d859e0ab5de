package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.server.InProcessCli;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the operator interface of cluster nodes: process names, signals, logs and metrics.
@Tag("protocol")
@Tag("node")
@Tag("api")
@Tag("bin")
class ClusterProcessesIT {
  private static final String READY = "Ctrl-C stops all of them.";

  @TempDir Path directory;

  @Test
  void nodesHaveNamesRotateTheirLogsAreReadByPrometheusAndStopCleanly() throws IOException {
    var shape = new LocalCluster.ClusterTopology(1, 1, 1, LocalCluster.randomLoopback());
    var layout = LocalCluster.create(new ClusterAdminDirectory(directory), shape);
    var file = directory.resolve("configs/datanode-1.json");
    Files.writeString(
        file,
        Files.readString(file)
            .replaceFirst(
                "\\{", "{\"log_dir\": \"../logs\", \"api_trusted_addresses\": \"127.0.0.1\","));
    var names =
        Map.of(
            "master-1", "cluster-master", "datanode-1", "datanode", "gateway-1", "cluster-gateway");

    try (var cluster = ProcessCluster.start(layout, _ -> List.of())) {
      for (var node : layout.nodes()) {
        var process = cluster.process(node.id());
        process.await(() -> process.output().contains("has started"));
        var proc = Path.of("/proc/" + process.pid());
        assertThat(proc.resolve("comm")).hasContent(names.get(node.id()));
        assertThat(Files.readString(proc.resolve("cmdline"))).startsWith(names.get(node.id()));
        var metrics =
            ExternalTool.named("curl")
                .run("-fsS", "http://%s/metrics".formatted(node.endpoint()))
                .expectSuccess();
        var page = Files.writeString(directory.resolve("metrics"), metrics.stdout());
        // The linter objects to some names that operators rely on.
        assertThat(
                ExternalTool.named("sh")
                    .run("-c", "promtool check metrics <\"$0\" 2>&1", page)
                    .stdout()
                    .lines())
            .allMatch(line -> line.matches("lumeofs_\\w+_(ms|count) .*"));
      }

      var master = cluster.process("master-1");
      master.await(() -> master.output().contains("heartbeat from datanode datanode-1"));

      var datanode = cluster.process("datanode-1");
      rotateWhileItLogs(layout.node("datanode-1").endpoint(), datanode.pid());
      var said = datanode.output().lines().filter(line -> line.matches("\\d{4}-.*")).toList();
      for (var node : layout.nodes().reversed()) {
        assertThat(cluster.stop(node.id())).as(node.id()).isZero();
        assertThat(node.dataDirectory().resolve("pid")).doesNotExist();
      }

      var logged =
          ExternalTool.named("sh")
              .run(
                  "-c",
                  "cd \"$0\" && zcat *.log.2.gz && cat *.log.1 *.log",
                  directory.resolve("logs"))
              .expectSuccess()
              .stdout();
      assertThat(logged)
          .containsPattern("(?m)^\\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d:\\d\\d\\S* info .*has started")
          .endsWith("stopped\n");
      assertThat(logged.lines()).as("all that standard error has got").containsAll(said);
    }
  }

  @Test
  void guestFindsItsUnflushedWritesAfterTheGatewayAndTheDatanodesAreKilled() throws IOException {
    var victims = List.of("gateway-1", "datanode-1");
    try (var cluster = ProcessCluster.start(directory.resolve("c"), 1, 1, 1)) {
      cluster.createVolume("v", ReconnectingQemuClient.VOLUME_BYTES, 1);
      try (var guest = new ReconnectingQemuClient(cluster.nbdSocket("gateway-1"), "v")) {
        for (int step = 0; step < 20; step++) {
          guest.step();
        }
        guest.write();
        cluster.kill(victims);
        victims.forEach(cluster::start);
        guest.readAll();
      }
    }
  }

  /// Rotates twice with the packaged rule. Only the directory, the user and systemd are
  /// substituted.
  private void rotateWhileItLogs(String address, long pid) throws IOException {
    var log = directory.resolve("logs/datanode-1.log");
    var rule =
        Files.readString(RepositoryPaths.path(Path.of("packaging/logrotate/lumeofs")))
            .replace("/var/log/lumeofs", directory.resolve("logs").toString())
            .replace("su lumeo lumeo", "")
            .replaceFirst("systemctl kill --signal=(\\w+) .*", "kill -$1 " + pid);
    var file = Files.writeString(directory.resolve("logrotate.conf"), rule);
    var requests = "http://%s/api/v1/wal/cleanup#[1-1000000]".formatted(address);
    try (var _ =
        ExternalTool.named("curl").start("-s", "--rate", "100/s", "-X", "POST", requests)) {
      for (int round = 0; round < 3; round++) {
        await()
            .atMost(TestTimeouts.HANG)
            .until(() -> Files.exists(log) && Files.readString(log).contains("wal/cleanup"));
        if (round < 2) {
          ExternalTool.named("logrotate")
              .run("--force", "--state", directory.resolve("rotations"), file)
              .expectSuccess();
        }
      }
    }
  }

  @Nightly
  @Test
  void upRestartsKilledNodesLeavesNoOrphansAndResumes() throws IOException {
    var address = LocalCluster.randomLoopback();
    List<ProcessHandle> children;
    try (var up = up("--address", address, "--restart-after", "1s")) {
      InProcessCli.run("volume", "rename", "vol0", "kept", "--dir", directory).expectSuccess();
      assertThat(LumeoUpProcess.brief().run("cluster", "up", directory).stderr())
          .contains("is in use");

      ProcessHandle.of(pid("gateway-1")).orElseThrow().destroyForcibly();
      up.await(() -> up.output().contains("gateway-1 restarted"));

      assertThat(up.output())
          .contains("gateway-1 was killed by signal 9", "nbd.sock now points to gateway-2");
      children = children(up);
      up.kill();
    }
    await()
        .atMost(TestTimeouts.HANG)
        .until(() -> children.stream().noneMatch(ClusterProcessesIT::runs));

    try (var up = up()) {
      assertThat(up.output()).contains("Started the cluster", "(kept, on any running gateway)");
      var again = children(up);

      ProcessHandle.of(up.pid()).orElseThrow().destroy();

      assertThat(up.awaitEnd()).as(up.output()).isZero();
      assertThat(again).noneMatch(ClusterProcessesIT::runs);
      assertThat(up.output()).endsWith("stopped\n");
    }
  }

  private ExternalTool.Background up(String... options) {
    var words = new ArrayList<Object>(List.of("cluster", "up", directory, "--rest", "0"));
    words.addAll(List.of(options));
    var up = LumeoUpProcess.brief().within(TestTimeouts.LONG_JOB).start(words.toArray());
    return up.await(() -> up.output().contains(READY));
  }

  private long pid(String node) throws IOException {
    return Long.parseLong(Files.readString(directory.resolve(node).resolve("pid")).strip());
  }

  private static List<ProcessHandle> children(ExternalTool.Background up) {
    var children = ProcessHandle.of(up.pid()).orElseThrow().children().toList();
    assertThat(children).hasSizeGreaterThanOrEqualTo(9);
    return children;
  }

  /// An exited orphan remains a zombie if no process reaps it.
  private static boolean runs(ProcessHandle process) {
    return process.isAlive() && process.info().command().isPresent();
  }
}
