package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.backup.BackupWorkDirectories;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.node.NodeSupervisor;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Nodes of a real cluster that run from copies of their directories.
@Slow
class CopiedNodesTest {
  private static final String CONFIG = " DIR/export -config DIR/c/configs/master-1.json";

  @TempDir(factory = TmpfsTempDirFactory.class)
  Path directory;

  @Test
  void aMasterThatWasRolledBackServesNothingUntilItIsRestored() throws Exception {
    try (var cluster = ClusterFixture.start(directory, 1, 1)) {
      var nodes = cluster.nodes();
      var master = nodes.layout().node("master-1").dataDirectory();
      cluster.lumeo("volume create db 1G -O replicas=1");
      assertThat(LumeoInProcess.run("cluster export-master" + CONFIG, directory).exitCode())
          .isEqualTo(ExitCode.BUSY.code());
      nodes.stop("master-1");
      copy(master, directory.resolve("image"));
      nodes.start("master-1");
      cluster.write("db", 0, 7);
      nodes.stop("datanode-1");
      nodes.stop("master-1");
      BackupWorkDirectories.delete(master);
      copy(directory.resolve("image"), master);

      nodes.start("master-1");
      assertThat(cluster.run("cluster status").output()).contains("start datanode-1");
      nodes.start("datanode-1");
      assertThatThrownBy(nodes::awaitReady).hasMessageContaining("rolled back");
      assertThat(cluster.run("doctor").output()).contains("rolled back", "export-master");
      assertThatThrownBy(() -> cluster.read("db", 0)).isInstanceOf(IOException.class);

      nodes.stop("master-1");
      assertThat(LumeoInProcess.run("cluster export-master" + CONFIG, directory).output())
          .contains("metadata_backup_");
      BackupWorkDirectories.delete(master.resolve("raft"));
      assertThat(LumeoInProcess.run("cluster export-master" + CONFIG, directory).output())
          .contains("has no Raft log");
      assertThat(LumeoInProcess.run("cluster restore-master" + CONFIG, directory).exitCode())
          .isZero();
      nodes.start("master-1");
      cluster.lumeo("cluster restore");
      assertThat(cluster.read("db", 0)).isEqualTo(7);
    }
  }

  @Test
  void aMasterWithAnOlderCheckpointRecoversFromTheOthers() throws Exception {
    try (var cluster = ClusterFixture.start(directory, 3, 1)) {
      var nodes = cluster.nodes();
      var master = nodes.layout().node("master-1").dataDirectory();
      Files.writeString(directory.resolve("notes"), "text");
      cluster.lumeo("client rule / --replicas 1");
      cluster.lumeo("client upload DIR/notes early/");
      awaitOnFirstMaster(cluster, "early/notes");
      nodes.stop("master-1");
      copy(checkpoints(master).getFirst(), directory.resolve("old"));
      nodes.start("master-1");
      cluster.lumeo("client upload DIR/notes late/");
      awaitOnFirstMaster(cluster, "late/notes");
      nodes.stop("master-1");
      for (var checkpoint : checkpoints(master)) {
        BackupWorkDirectories.delete(checkpoint);
        copy(directory.resolve("old"), checkpoint);
      }

      var export = LumeoInProcess.run("cluster export-master" + CONFIG, directory);
      nodes.start("master-1");

      assertThat(master.resolve("raft.damaged-1")).exists();
      assertThat(export.output()).contains("was not written with its snapshot");
      awaitOnFirstMaster(cluster, "late/notes");
    }
  }

  @Test
  void anExportReportsUnconfirmedEntriesAndCanIncludeTheirFiles() throws Exception {
    try (var cluster = ClusterFixture.start(directory, 1, 1)) {
      var nodes = cluster.nodes();
      var master = nodes.layout().node("master-1");
      var group =
          master
              .dataDirectory()
              .resolve("raft")
              .resolve(NodeCredentials.load(master.certificates()).clusterUuid());
      Files.writeString(directory.resolve("notes"), "text");
      cluster.lumeo("client rule / --replicas 1");
      cluster.lumeo("client upload DIR/notes early/");
      nodes.stop("master-1");
      copy(group, directory.resolve("old"));
      nodes.start("master-1");
      cluster.lumeo("client upload DIR/notes late/");
      nodes.stop("master-1");
      // After a power failure, only the log has the second file.
      Files.delete(master.dataDirectory().resolve("raft.seal"));
      for (var name : List.of("sm", "commit-index")) {
        BackupWorkDirectories.delete(group.resolve(name));
        Files.move(directory.resolve("old", name), group.resolve(name));
      }

      assertThat(LumeoInProcess.run("cluster export-master" + CONFIG, directory).output())
          .contains("omits", "--include-unconfirmed");
      assertThat(
              LumeoInProcess.run("cluster export-master --include-unconfirmed" + CONFIG, directory)
                  .output())
          .contains("metadata_backup_")
          .doesNotContain("omits");
      BackupWorkDirectories.delete(master.dataDirectory().resolve("raft"));
      assertThat(LumeoInProcess.run("cluster restore-master" + CONFIG, directory).exitCode())
          .isZero();
      nodes.start("master-1");
      cluster.lumeo("cluster restore");

      for (var name : List.of("early", "late")) {
        cluster.lumeo("client download %s/notes DIR/%s".formatted(name, name));
        assertThat(directory.resolve(name)).hasContent("text");
      }
    }
  }

  @Test
  void aMasterWithALogButNoStateIsNotExported() throws Exception {
    var shape = new LocalCluster.ClusterTopology(1, 1, 1, LocalCluster.randomLoopback());
    var layout = LocalCluster.create(new ClusterAdminDirectory(directory.resolve("c")), shape);
    var master = layout.node("master-1");
    var failures = new CopyOnWriteArrayList<Throwable>();
    try (var _ = NodeSupervisor.start(master, failures::add)) {
      var cluster = NodeCredentials.load(master.certificates()).clusterUuid();
      var members = master.dataDirectory().resolve("raft/" + cluster + "/current/raft-meta.conf");
      await().until(() -> Files.exists(members));
    }

    assertThat(failures).isEmpty();
    assertThat(LumeoInProcess.run("cluster export-master" + CONFIG, directory).output())
        .contains("has not received the cluster's state");
  }

  @Test
  void aCloneOfADatanodeIsRefusedAsADuplicate() throws Exception {
    try (var cluster = ClusterFixture.start(directory, 1, 1)) {
      var nodes = cluster.nodes();
      var original = nodes.layout().node("datanode-1");
      cluster.lumeo("volume create db 1G -O replicas=1");
      nodes.stop("datanode-1");
      copy(original.dataDirectory(), directory.resolve("c/clone"));
      nodes.start("datanode-1");
      cluster.write("db", 0, 7);
      var text =
          Files.readString(original.file())
              .replace("../datanode-1", "../clone")
              .replace(Integer.toString(original.port()), "19001");
      var file = Files.writeString(original.file().resolveSibling("clone.json"), text);
      var failures = new CopyOnWriteArrayList<Throwable>();

      try (var _ =
          NodeSupervisor.start(
              NodeConfiguration.read(file, PeerIdentity.Role.DATANODE), failures::add)) {
        await().until(() -> cluster.run("cluster status").output().contains("duplicate identity"));
        assertThat(cluster.run("doctor").output()).contains("duplicate identity", ":19001");
        assertThat(cluster.read("db", 0)).isEqualTo(7);
      }

      assertThat(failures).isEmpty();
      await().until(() -> cluster.administration().status().problems().isEmpty());
    }
  }

  private static void copy(Path from, Path to) throws IOException, InterruptedException {
    assertThat(new ProcessBuilder("cp", "-a", from.toString(), to.toString()).start().waitFor())
        .isZero();
  }

  private static List<Path> checkpoints(Path master) throws IOException {
    try (var files = Files.list(master.resolve("metadata"))) {
      return files.filter(Files::isDirectory).toList();
    }
  }

  private static void awaitOnFirstMaster(ClusterFixture cluster, String path) throws IOException {
    var endpoint = cluster.nodes().layout().node("master-1").endpoint();
    var staleRead =
        new ClusterFileRequest.ListFiles(
            FileListingQuery.of(FileListingQuery.Scope.CURRENT, path, ""), true);
    try (var admin = ClusterAdminClient.open(cluster.nodes().credentials())) {
      await()
          .atMost(TestTimeouts.HANG)
          .ignoreException(ClusterException.class)
          .until(() -> !admin.call(endpoint, staleRead, TestTimeouts.HANG).files().isEmpty());
    }
  }
}
