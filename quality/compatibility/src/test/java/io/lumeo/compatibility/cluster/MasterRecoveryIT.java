package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.BlockDevice;
import io.lumeo.cluster.backup.BackupWorkDirectories;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.compatibility.DeviceContents;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.Launcher;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Real processes whose masters are rolled back or lost, and recovered as the manual says.
@Nightly
@Tag("consensus")
@Tag("master")
@Tag("node")
class MasterRecoveryIT {
  private static final List<String> MASTERS = List.of("master-1", "master-2", "master-3");
  private static final long EXTENT = ExtentGeometry.STANDARD.extentBytes();
  private static final byte[] BLOCK = DeviceContents.random(new Random(39), 4096);

  @TempDir Path directory;

  @Test
  void mastersThatWereRolledBackHaltAndARestoreRecoversVolumesAndFiles() throws IOException {
    try (var cluster = ProcessCluster.start(directory.resolve("c"), 3, 3, 1)) {
      cluster.createVolume("old", 2 * EXTENT, 3);
      write(cluster, "old", 0);
      MASTERS.forEach(cluster::stop);
      for (var master : MASTERS) {
        ExternalTool.named("cp")
            .run("-a", directory(master), directory.resolve(master))
            .expectSuccess();
      }
      MASTERS.forEach(cluster::start);
      cluster.awaitReady();
      write(cluster, "old", EXTENT);
      var uuid = cluster.createVolume("new", EXTENT, 3);
      write(cluster, "new", 0);
      cluster
          .run("client", "upload", Files.write(directory.resolve("file"), BLOCK), "files/")
          .expectSuccess();
      cluster.kill(MASTERS);
      for (var master : MASTERS) {
        BackupWorkDirectories.delete(directory(master));
        Files.move(directory.resolve(master), directory(master));
      }

      MASTERS.forEach(cluster::start);
      assertThatThrownBy(cluster::awaitReady).hasMessageContaining("rolled back");
      assertThat(cluster.run("cluster", "status").stdout())
          .contains("rolled back", "export-master");
      assertThatThrownBy(() -> read(cluster, "old", EXTENT)).isInstanceOf(IOException.class);
      var download = directory.resolve("download");
      assertThat(cluster.run("client", "download", "files/file", download).stderr())
          .contains("rolled back");

      MASTERS.forEach(cluster::stop);
      offline("master-2", "export-master");
      restore(cluster, MASTERS);
      cluster
          .run("cluster", "adopt", "%013x".formatted(ReplicaLabel.key(uuid)), "new")
          .expectSuccess();
      cluster.run("cluster", "recover-files", "--in-place", "--yes").expectSuccess();
      cluster.run("client", "download", "files/file", download).expectSuccess();
      assertThat(download).hasBinaryContent(BLOCK);
      assertThat(read(cluster, "old", 0)).isEqualTo(BLOCK);
      assertThat(read(cluster, "old", EXTENT)).isEqualTo(BLOCK);
      assertThat(read(cluster, "new", 0)).isEqualTo(BLOCK);
    }
  }

  @Test
  void clusterRecoversFromOneMastersDirectory() throws IOException {
    try (var cluster = ProcessCluster.start(directory.resolve("c"), 3, 1, 1)) {
      cluster.createVolume("volume", EXTENT, 1);
      write(cluster, "volume", 0);
      var lost = MASTERS.subList(0, 2);
      cluster.kill(lost);
      for (var master : lost) {
        BackupWorkDirectories.delete(directory(master));
      }
      await().until(() -> cluster.run("cluster", "status").stdout().contains("export-master"));

      cluster.kill("master-3");
      offline("master-3", "export-master", "--single-master");
      restore(cluster, List.of("master-3"));
      for (var master : lost) {
        var token = cluster.run("cluster", "token", "master").expectSuccess().stdout().strip();
        Files.writeString(
            config(master),
            Files.readString(config(master))
                .replace("{", "{\"join_token\": \"%s\",".formatted(token)));
        cluster.start(master);
      }

      cluster.awaitReady();
      assertThat(read(cluster, "volume", 0)).isEqualTo(BLOCK);
    }
  }

  private void restore(ProcessCluster cluster, List<String> masters) throws IOException {
    for (var master : masters) {
      Files.move(directory(master).resolve("raft"), directory.resolve(master + ".raft"));
      offline(master, "restore-master");
    }
    masters.forEach(cluster::start);
    await().until(() -> cluster.run("cluster", "restore").exit() == 0);
  }

  /// Through the launcher, which decides whether a command gets the Raft library.
  private void offline(String master, String... command) {
    var arguments = new ArrayList<Object>(List.of(command));
    arguments.addAll(List.of(directory.resolve("export"), "-config", config(master)));
    ExternalTool.of(List.of(Launcher.path(), "cluster"))
        .with("JAVA_HOME", System.getProperty("java.home"))
        .with(Launcher.OPTIONS_VARIABLE, Launcher.SHORT_LIVED)
        .with("RESTIC_PASSWORD", "secret")
        .run(arguments.toArray())
        .expectSuccess();
  }

  private Path directory(String master) {
    return directory.resolve("c").resolve(master);
  }

  private Path config(String master) {
    return directory.resolve("c/configs/" + master + ".json");
  }

  private static void write(ProcessCluster cluster, String volume, long offset) throws IOException {
    try (var device = connect(cluster, volume)) {
      device.writeThrough(offset, MemorySegment.ofArray(BLOCK));
    }
  }

  private static byte[] read(ProcessCluster cluster, String volume, long offset)
      throws IOException {
    try (var device = connect(cluster, volume)) {
      return DeviceContents.read(device, offset, BLOCK.length);
    }
  }

  private static BlockDevice connect(ProcessCluster cluster, String volume) throws IOException {
    return NbdClient.connect(UnixDomainSocketAddress.of(cluster.nbdSocket("gateway-1")), volume);
  }
}
