package io.lumeo.server;

import static io.lumeo.server.ClusterFixture.BLOCK;
import static io.lumeo.server.ClusterFixture.EXTENT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.backup.BackupWorkDirectories;
import io.lumeo.cluster.backup.ClusterBackupKind;
import io.lumeo.cluster.backup.ClusterBackupLocation;
import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.network.JoinToken;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.node.MasterStateExporter;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.node.NodeSupervisor;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.DatanodePropertyKeys;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.json.Json;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests backup, restore and the restore drill on a real cluster.
@Slow
class ClusterBackupTest {
  private static final byte[] TEXT = "kept in a segment".getBytes(StandardCharsets.UTF_8);

  @TempDir(factory = TmpfsTempDirFactory.class)
  Path directory;

  @Test
  void backupStartsAgainAfterALeaderChange() throws Exception {
    try (var cluster = ClusterFixture.start(directory, 1, 1);
        var admin = ClusterAdminClient.open(cluster.nodes().credentials());
        var place =
            ClusterBackupLocation.of(
                directory.resolve("backups").toString(),
                name -> Optional.of("secret").filter(_ -> name.equals("RESTIC_PASSWORD")))) {
      var random = new Random(1);
      for (int i = 0; i < 20; i++) { // an image of two parts
        var value = new byte[15_000];
        random.nextBytes(value);
        admin.call(
            new ClusterFileRequest.ApplyChange(
                0,
                new ClusterFileChange.SetProperty(
                    "p" + i, null, Base64.getEncoder().encodeToString(value))));
      }
      place.prepare(null, _ -> {});
      for (var kind : ClusterBackupKind.values()) {
        var monitor = new MasterRestartingMonitor(cluster, new AtomicInteger());
        place.create(kind, admin, monitor);
        assertThat(monitor.parts()).hasValueGreaterThanOrEqualTo(4);
      }
      assertThat(place.readMetadata().state().nodes()).hasSize(1);
      assertThat(place.openData().metadata().state().nodes()).hasSize(1);
    }
  }

  @Test
  void exportWritesNothingToTheMastersDisk(@TempDir Path otherDisk) throws Exception {
    try (var cluster = ClusterFixture.start(directory, 1, 2)) {
      upload(cluster, "notes");
      var master = cluster.nodes().layout().node("master-1");
      assertThatThrownBy(
              () -> MasterStateExporter.export(master, otherDisk, false, false, (_, _) -> {}))
          .isInstanceOf(StorageException.Busy.class);
      cluster.nodes().stop("master-1");
      var before = changeTimes(master.dataDirectory());
      assertThat(before.keySet()).anyMatch(file -> file.toString().endsWith(".sst"));

      MasterStateExporter.export(
          master,
          otherDisk,
          false,
          false,
          (saved, _) -> assertThat(saved.state().files().versionCount()).isOne());

      assertThat(changeTimes(master.dataDirectory())).isEqualTo(before);
      assertThat(otherDisk).isEmptyDirectory();
      assertThatThrownBy(() ->
              MasterStateExporter.export(
                  master, otherDisk.resolve("missing"), false, false, (_, _) -> {}))
          .hasMessageContaining("set TMPDIR");
    }
  }

  @Test
  void mastersRestoredFromOldBackupKeepLaterWrites() throws Exception {
    try (var cluster = ClusterFixture.start(directory, 1, 2)) {
      cluster.lumeo("volume create db 1G -O replicas=2");
      cluster.write("db", 0, 1);
      cluster.lumeo("snapshot create db@monday");
      upload(cluster, "notes");
      cluster.refused(ExitCode.NOT_FOUND, "cluster restore");
      var taken = cluster.lumeo("cluster backup DIR/metadata");
      assertThat(cluster.lumeo("backup list DIR/metadata"))
          .contains("CLUSTER BACKUP", "metadata_backup_");
      assertThat(cluster.lumeo("backup list DIR/metadata -o json")).contains("metadata_backup_");
      cluster.refused(ExitCode.NOT_FOUND, "backup verify DIR/metadata/data_backup_20200101_000000");
      cluster.write("db", 0, 2);
      revokeAndAwait(cluster, "alice");
      upload(cluster, "later");
      for (var name : List.of("new", "junk")) {
        cluster.lumeo("volume create %s 1G -O replicas=2".formatted(name));
      }
      cluster.write("new", EXTENT, 3);
      cluster.write("junk", 0, 4);
      var made = id(cluster, "new");
      var junk = id(cluster, "junk");

      assertThat(taken)
          .contains("if you lose the password")
          .containsPattern("metadata/metadata_backup_\\d{8}_\\d{6}.tar.gz");

      cluster.nodes().stop("master-1");
      cluster.nodes().stop("datanode-2");
      var master = cluster.nodes().layout().node("master-1").dataDirectory();
      var unpack = "cluster restore-master DIR/metadata -config DIR/c/configs/master-1.json";
      assertThat(LumeoInProcess.run(unpack, directory).output()).contains("existing state");
      var raft = Files.move(master.resolve("raft"), directory.resolve("raft"));
      var certificates =
          Files.move(master.resolve("certificates"), directory.resolve("certificates"));
      assertThat(LumeoInProcess.run(unpack, directory).output()).contains("has no certificates");
      Files.move(certificates, master.resolve("certificates"));
      assertThat(LumeoInProcess.run(unpack, directory).output()).contains("to the state of");
      Files.move(raft, master.resolve("raft"));
      assertThatThrownBy(() -> cluster.nodes().start("master-1"))
          .hasMessageContaining("existing state");
      BackupWorkDirectories.delete(master.resolve("raft"));

      Files.deleteIfExists(revocations(cluster, "master-1"));
      cluster.nodes().start("master-1");

      assertThat(cluster.lumeo("cluster restore --no-wait"))
          .contains("datanode-2 has not reported");
      assertThat(cluster.refused(ExitCode.USAGE, "cluster restore --without datanode-2"))
          .contains("--yes");
      cluster.lumeo("cluster restore --without datanode-9 --yes --no-wait");
      assertThat(JoinToken.parse(cluster.lumeo("cluster token datanode")).secret()).isNotEmpty();
      cluster.nodes().start("datanode-2");
      assertThat(cluster.lumeo("cluster restore"))
          .containsPattern("db +1 +0")
          .contains("may contain files newer than the backup: ~segment-")
          .containsPattern(made + " +1 GiB +256 KiB +a volume");
      assertThat(cluster.run("cluster status").output()).contains("has found 2 extents");
      assertThat(cluster.read("db", 0)).isEqualTo(2);
      assertThat(cluster.read("monday", 0)).isEqualTo(1);
      assertThat(download(cluster, "notes")).isEqualTo(TEXT);
      assertThat(cluster.lumeo("cluster recover-files --discard --yes"))
          .contains("empty files and server-side copies")
          .hasLineCount(3);
      assertThat(download(cluster, "lost+found/later")).isEqualTo(TEXT);
      assertThat(cluster.run("cluster status").output()).contains("lumeo cluster resume-expiry");
      assertThat(cluster.lumeo("cluster restore")).contains("lumeo cluster resume-expiry");
      assertThat(cluster.system().isExpiryPaused()).isTrue();
      cluster.refused(ExitCode.USAGE, "cluster resume-expiry");
      cluster.lumeo("cluster resume-expiry --yes");
      assertThat(cluster.system().isExpiryPaused()).isFalse();
      revokeAndAwait(cluster, "bob"); // the masters' counter is 1 again, like the datanode's
      cluster.lumeo("cluster adopt %s again".formatted(made));
      assertThat(cluster.read("again", EXTENT)).isEqualTo(3);
      assertThat(cluster.refused(ExitCode.USAGE, "cluster discard " + junk)).contains("--yes");
      cluster.lumeo("cluster discard --yes " + junk);
      assertThat(cluster.lumeo("cluster restore")).doesNotContain("ORPHAN", "~segment-");

      await().until(() -> Files.notExists(master.resolve("restore/state.begun")));
      cluster.nodes().stop("master-1");
      cluster.nodes().start("master-1");
      assertThat(cluster.read("again", EXTENT)).isEqualTo(3);
    }
  }

  @Test
  void datanodesKeepTheirDisksUnderMastersThatHaveLostTheirCertificates() throws Exception {
    LocalCluster old;
    String archive;
    try (var cluster = ClusterFixture.start(directory.resolve("old"), 1, 1)) {
      old = cluster.nodes().layout();
      cluster.lumeo("volume create db 1G -O replicas=1");
      cluster.write("db", 0, 7);
      archive = backUp(cluster, "DIR/metadata");
    }
    var shape = new LocalCluster.ClusterTopology(1, 1, 1, LocalCluster.randomLoopback());
    var founded = LocalCluster.create(new ClusterAdminDirectory(directory.resolve("c")), shape);
    assertThat(
            LumeoInProcess.run(
                    "cluster restore-master %s -config DIR/c/configs/master-1.json"
                        .formatted(archive),
                    directory)
                .output())
        .contains("to the state of");
    // Keep all of the datanode's files except its certificates.
    BackupWorkDirectories.delete(old.node("datanode-1").certificates());
    var datanode = Files.createDirectories(founded.node("datanode-1").dataDirectory());
    try (var kept = Files.list(old.node("datanode-1").dataDirectory())) {
      for (var entry : kept.toList()) {
        Files.move(
            entry, datanode.resolve(entry.getFileName()), StandardCopyOption.REPLACE_EXISTING);
      }
    }

    try (var cluster = ClusterFixture.of(InProcessCluster.start(founded), directory)) {
      cluster.lumeo("cluster restore");
      assertThat(cluster.read("db", 0)).isEqualTo(7);
    }
  }

  @Test
  void dataIsBackedUpIncrementallyRestoredToADatanodeAndDrilled() throws Exception {
    try (var cluster = ClusterFixture.start(directory, 1, 2)) {
      cluster.lumeo("volume create db 1G -O replicas=2");
      cluster.lumeo("volume create single 1G -O replicas=1,prefer-local=datanode-1");
      cluster.write("single", 0, 7);
      try (var device = cluster.connect("single")) {
        var noise = new byte[BLOCK]; // fills most of the largest pack
        new Random(1).nextBytes(noise);
        device.writeThrough(BLOCK, MemorySegment.ofArray(noise));
      }
      cluster.write("db", 0, 1);
      cluster.write("db", BLOCK, 1);
      cluster.lumeo("snapshot create db@monday");
      upload(cluster, "notes");
      var firstPath = backUp(cluster, "--data DIR/data");
      String second;
      try (var device = cluster.connect("db")) {
        device.write(0, MemorySegment.ofArray(new byte[] {2}));
        second = cluster.lumeo("cluster backup --data DIR/data -o json");
        device.writeThrough(0, MemorySegment.ofArray(new byte[] {3}));
      }
      assertThat(cluster.lumeo("backup verify " + firstPath)).contains("verified: 1, damaged: 0");
      assertThat(cluster.lumeo("backup verify DIR/data")).contains("verified: 2, damaged: 0");
      upload(cluster, "notes");

      var summary = Json.read(second.getBytes(UTF_8));
      assertThat(Json.at(summary, "copiedBytes"))
          .as("only the changed block")
          .isEqualTo(8L + BLOCK);
      try (var location = location("data")) {
        var backup = location.openData();
        assertThat(backup.extents()).hasSize(4);
        var blocks = new ArrayList<Integer>();
        backup.readDelta(
            backup.extents().stream()
                .filter(extent -> extent.parent() != 0)
                .findAny()
                .orElseThrow(),
            (_, bytes) -> blocks.add((int) bytes[0]));
        assertThat(blocks).as("the write that was not flushed").containsExactly(2);
      }

      var restore = "cluster restore-data DIR/data -config DIR/c/configs/datanode-1.json";
      assertThat(LumeoInProcess.run(restore, directory).output()).contains("is in use");
      cluster.nodes().stop("datanode-1");
      var disk = cluster.nodes().layout().node("datanode-1").dataDirectory().resolve("disk-1");
      Files.createFile(disk.resolve("owner.datanode-2@elsewhere"));
      assertThat(LumeoInProcess.run(restore, directory).output())
          .contains("belongs to datanode datanode-2");
      BackupWorkDirectories.delete(disk);
      assertThat(LumeoInProcess.run(restore, directory).output()).startsWith("restored 4 replicas");
      assertThat(LumeoInProcess.run(restore, directory).output()).contains("(4 already present)");
      cluster.nodes().start("datanode-1");
      assertThat(cluster.read("single", 0)).isEqualTo(7);
      var db = cluster.volume("db").uuid();
      long pid = cluster.administration().extents(db).getFirst().pid();
      await().until(() -> holds(cluster, "datanode-1", pid));
      cluster.nodes().stop("datanode-2");
      assertThat(cluster.read("db", 0)).isEqualTo(3);

      var drill = "cluster drill DIR/data --report DIR/dr_report.txt";
      assertThat(LumeoInProcess.run(drill, directory).output()).contains("passed");
      assertThat(directory.resolve("dr_report.txt"))
          .content()
          .contains(
              String.valueOf(Json.at(summary, "path")),
              "restored 4 extents",
              "read 1 file",
              "of 3 volumes")
          .containsPattern("result: +passed in \\d+\\.\\d s");

      try (var packs = Files.walk(directory.resolve("data/data"))) {
        var largest =
            packs
                .filter(Files::isRegularFile)
                .max(Comparator.comparingLong(pack -> pack.toFile().length()))
                .orElseThrow();
        var bytes = Files.readAllBytes(largest);
        bytes[bytes.length / 2]++;
        Files.write(largest, bytes);
      }
      assertThat(LumeoInProcess.run(drill, directory).exitCode())
          .isEqualTo(ExitCode.DAMAGED.code());
      assertThat(directory.resolve("dr_report.txt"))
          .content()
          .contains("FAILED: " + directory.resolve("data/data"));
      assertThat(directory).isDirectoryNotContaining("glob:**/drill*");

      BackupWorkDirectories.delete(
          cluster.nodes().layout().node("datanode-2").dataDirectory().resolve("disk-1"));
      var salvage =
          LumeoInProcess.run(
              "cluster restore-data DIR/data --all --salvage -config DIR/c/configs/datanode-2.json",
              directory);
      assertThat(salvage.output())
          .containsPattern("restored [1-3] replica")
          .contains("skipped extent");
      assertThat(salvage.exitCode()).isEqualTo(ExitCode.DAMAGED.code());
    }
  }

  @Test
  @Nightly
  void aBackupDoesWithoutAsManyFragmentsAsAStripeCanLose() throws Exception {
    try (var cluster = ClusterFixture.start(directory, 1, 3);
        var admin = ClusterAdminClient.open(cluster.nodes().credentials())) {
      Files.writeString(directory.resolve("notes"), "coded ".repeat(BLOCK / 3));
      cluster.lumeo("client rule archive/ --erasure-coding 2+1");
      cluster.lumeo("client upload DIR/notes archive/");
      var master = admin.masters().getFirst();
      long id;
      try (var files = ClusterFileStore.open(admin)) {
        id = files.head("archive/notes").orElseThrow().id();
      }
      await()
          .until(() -> {
            admin.call(master, new ClusterFileRequest.SealForEncoding(), TestTimeouts.HANG);
            return admin
                    .call(master, new ClusterFileRequest.GetHealth(id), TestTimeouts.HANG)
                    .erasureCodedBytes()
                > 0;
          });
      var located =
          admin.call(master, new ClusterFileRequest.LocateSpans(id, 0), TestTimeouts.HANG);
      var fragments = Objects.requireNonNull(located.segments().getFirst().stripe()).fragments();

      cluster.nodes().stop(fragments.getFirst().current().getFirst().node());
      backUp(cluster, "--data DIR/data");

      try (var location = location("data")) {
        assertThat(location.openData().extents()).hasSize(2);
      }

      assertThat(
              LumeoInProcess.run("cluster drill DIR/data --report DIR/report", directory).output())
          .contains("read 1 file", "passed");

      cluster.nodes().stop(fragments.getLast().current().getFirst().node());
      assertThat(cluster.run("cluster backup --data DIR/other").output()).contains("backup failed");
    }
  }

  private static void revokeAndAwait(ClusterFixture cluster, String name) throws IOException {
    try (var admin = ClusterAdminClient.open(cluster.nodes().credentials())) {
      admin.call(new ClusterAdminRequest.Revoke(new PeerIdentity(PeerIdentity.Role.ADMIN, name)));
    }
    var file = revocations(cluster, "datanode-1");
    await().until(() -> Files.exists(file) && Files.readString(file).contains(name));
  }

  private static Path revocations(ClusterFixture cluster, String node) {
    return cluster.nodes().layout().node(node).certificates().resolve("revoked");
  }

  @Test
  void diskRestoredFromMidGenerationIsResyncedAndNotServed() throws Exception {
    try (var cluster = ClusterFixture.start(directory, 1, 2)) {
      cluster.lumeo("volume create db 1M -O replicas=2");
      var disk = cluster.nodes().layout().node("datanode-1").dataDirectory().resolve("disk-1");
      var copy = directory.resolve("copy");
      try (var device = cluster.connect("db")) {
        device.writeThrough(0, MemorySegment.ofArray(new byte[] {1}));
        run(directory, "cp", "-a", disk.toString(), copy.toString());
        device.writeThrough(0, MemorySegment.ofArray(new byte[] {2}));
      }
      cluster.awaitUnused("db");
      long pid = cluster.administration().extents(cluster.volume("db").uuid()).getFirst().pid();

      cluster.nodes().stop("datanode-1");
      BackupWorkDirectories.delete(disk);
      Files.move(copy, disk);
      assertThatThrownBy(() -> cluster.nodes().start("datanode-1"))
          .hasMessageContaining("lumeo cluster resolve-disks");
      assertThat(resolve("datanode-1", "")).contains("--accept", "--set-aside");
      assertThat(resolve("datanode-1", "--set-aside")).contains("disk-1 is empty now");
      assertThat(resolve("datanode-1", "--set-aside")).contains("nothing was changed");
      cluster.nodes().start("datanode-1");

      assertThat(disk.resolve("damaged-1/store.data")).exists();
      await().until(() -> holds(cluster, "datanode-1", pid));
      cluster.awaitHealthy();
      cluster.nodes().stop("datanode-2");
      assertThat(cluster.read("db", 0)).isEqualTo(2);
    }
  }

  @Test
  @Nightly
  void restoredMachineIsResyncedAndNotServed() throws Exception {
    try (var cluster = ClusterFixture.start(directory, 1, 2)) {
      cluster.lumeo("volume create db 1M -O replicas=2");
      var node = cluster.nodes().layout().node("datanode-1");
      var image = directory.resolve("image");
      try (var device = cluster.connect("db")) {
        device.writeThrough(0, MemorySegment.ofArray(new byte[] {1}));
        run(directory, "cp", "-a", node.dataDirectory().toString(), image.toString());
        device.writeThrough(0, MemorySegment.ofArray(new byte[] {2}));
      }
      cluster.awaitUnused("db");
      long pid = cluster.administration().extents(cluster.volume("db").uuid()).getFirst().pid();
      // A legitimate start succeeds and reports a higher counter to the masters.
      cluster.nodes().stop("datanode-1");
      var before = counters(cluster, "datanode-1");
      cluster.nodes().start("datanode-1");
      await().until(() -> !counters(cluster, "datanode-1").equals(before));
      await().ignoreExceptions().until(() -> holds(cluster, "datanode-1", pid));
      assertThat(node.dataDirectory().resolve("disk-1/damaged-1")).doesNotExist();

      cluster.nodes().stop("datanode-1");
      BackupWorkDirectories.delete(node.dataDirectory());
      Files.move(image, node.dataDirectory());
      cluster.nodes().stop("master-1");
      var fatal = new ConcurrentLinkedQueue<Throwable>();
      try (var _ = NodeSupervisor.start(node, fatal::add)) {
        assertThatThrownBy(() -> firstByte(cluster, node.endpoint(), pid))
            .hasMessageContaining("waiting for the masters to confirm");
        cluster.nodes().start("master-1");
        await().until(() -> !fatal.isEmpty());
      }
      assertThat(fatal).singleElement().asString().contains("lumeo cluster resolve-disks");
      assertThat(cluster.read("db", 0)).isEqualTo(2);

      assertThat(resolve("datanode-1", "--set-aside")).contains("disk-1/damaged-1");
      cluster.nodes().start("datanode-1");
      var read =
          await()
              .ignoreExceptions()
              .until(() -> firstByte(cluster, node.endpoint(), pid), _ -> true);
      assertThat(read).isEqualTo((byte) 2);
    }
  }

  @Test
  @Nightly
  void anImageThatIsOlderThanTheMastersServesOnceItIsAcceptedOrTheyAreRestored() throws Exception {
    try (var cluster = ClusterFixture.start(directory, 1, 1)) {
      cluster.lumeo("volume create db 1M -O replicas=1");
      cluster.write("db", 0, 1);
      cluster.awaitUnused("db");
      var node = cluster.nodes().layout().node("datanode-1");
      await().until(() -> counters(cluster, "datanode-1").value() != null);
      cluster.nodes().stop("datanode-1");
      run(directory, "cp", "-a", node.dataDirectory().toString(), "image");
      var before = counters(cluster, "datanode-1");
      cluster.nodes().start("datanode-1");
      await().until(() -> !counters(cluster, "datanode-1").equals(before));
      cluster.lumeo("cluster backup DIR/metadata");

      cluster.nodes().stop("datanode-1");
      BackupWorkDirectories.delete(node.dataDirectory());
      run(directory, "cp", "-a", "image", node.dataDirectory().toString());
      var fatal = new ConcurrentLinkedQueue<Throwable>();
      try (var _ = NodeSupervisor.start(node, fatal::add)) {
        await().until(() -> !fatal.isEmpty());
      }
      assertThat(resolve("datanode-1", "--accept")).contains("disk-1 is accepted");
      cluster.nodes().start("datanode-1");
      assertThat(cluster.read("db", 0)).isEqualTo(1);

      cluster.nodes().stop("datanode-1");
      BackupWorkDirectories.delete(node.dataDirectory());
      Files.move(directory.resolve("image"), node.dataDirectory());
      restoreMaster(cluster);
      cluster.nodes().start("datanode-1");
      cluster.lumeo("cluster restore");
      assertThat(cluster.read("db", 0)).isEqualTo(1);
    }
  }

  @Test
  void diskThatMissedARestoreIsRejectedAndKeepsItsData() throws Exception {
    try (var cluster = ClusterFixture.start(directory, 1, 1)) {
      cluster.lumeo("volume create db 1M -O replicas=1");
      cluster.lumeo("cluster backup DIR/metadata");
      cluster.write("db", 0, 1);
      cluster.awaitUnused("db");
      var node = cluster.nodes().layout().node("datanode-1");
      var config = (NodeConfiguration.DatanodeConfig) node.role();
      var first = config.disks().getFirst();
      var second =
          RecordCopy.of(first)
              .set(NodeConfiguration.DiskConfig::name)
              .to("disk-2")
              .set(NodeConfiguration.DiskConfig::directory)
              .to(directory.resolve("disk-2"))
              .build();

      cluster.nodes().stop(node.id());
      restoreMaster(cluster);
      cluster.nodes().start(node.withRole(config.withDisks(List.of(second))));
      cluster.lumeo("cluster restore --without datanode-1 --yes");
      await().until(() -> counters(cluster, node.id()).value().contains("="));
      cluster.nodes().stop(node.id());
      var fatal = new ConcurrentLinkedQueue<Throwable>();
      try (var _ = NodeSupervisor.start(node, fatal::add)) {
        await().until(() -> !fatal.isEmpty());
      }
      assertThat(fatal).singleElement().asString().contains("lumeo cluster resolve-disks");

      restoreMaster(cluster);
      assertThat(resolve(node.id(), "--accept")).contains("disk-1 is accepted");
      cluster.nodes().start(node.id());
      cluster.lumeo("cluster restore");
      assertThat(cluster.read("db", 0)).isEqualTo(1);
    }
  }

  private void restoreMaster(ClusterFixture cluster) throws IOException {
    cluster.nodes().stop("master-1");
    BackupWorkDirectories.delete(
        cluster.nodes().layout().node("master-1").dataDirectory().resolve("raft"));
    var unpack = "cluster restore-master DIR/metadata -config DIR/c/configs/master-1.json";
    assertThat(LumeoInProcess.run(unpack, directory).output()).contains("to the state of");
    cluster.nodes().start("master-1");
  }

  private String resolve(String node, String how) {
    var command = "cluster resolve-disks -config DIR/c/configs/%s.json %s".formatted(node, how);
    return LumeoInProcess.run(command.strip(), directory).output();
  }

  private static ClusterFileRequest.PropertyValue counters(ClusterFixture cluster, String node)
      throws IOException {
    try (var admin = ClusterAdminClient.open(cluster.nodes().credentials())) {
      return admin.call(new ClusterFileRequest.GetProperty(DatanodePropertyKeys.counters(node)));
    }
  }

  private static byte firstByte(ClusterFixture cluster, String address, long pid)
      throws IOException {
    try (var admin = ClusterAdminClient.open(cluster.nodes().credentials())) {
      var read = new DatanodeRequest.Read(pid, 1, DatanodeRequest.CLOSED, 0, 1);
      return admin
          .call(address, read, Duration.ofMinutes(1))
          .bytes()
          .segment()
          .get(ValueLayout.JAVA_BYTE, 0);
    }
  }

  private static boolean holds(ClusterFixture cluster, String node, long pid) throws IOException {
    try (var admin = ClusterAdminClient.open(cluster.nodes().credentials())) {
      var address = cluster.nodes().layout().node(node).endpoint();
      var reports =
          admin.call(
              address, new DatanodeRequest.InspectReplicas(List.of(pid)), Duration.ofMinutes(1));
      return reports.replicas().getFirst().state() == ReplicaState.COMPLETE;
    }
  }

  private static String id(ClusterFixture cluster, String volume) throws StorageException {
    return "%013x".formatted(ReplicaLabel.key(cluster.volume(volume).uuid()));
  }

  private static void upload(ClusterFixture cluster, String path) throws IOException {
    try (var admin = ClusterAdminClient.open(cluster.nodes().credentials());
        var files = ClusterFileStore.open(admin)) {
      files.put(path, new ByteArrayInputStream(TEXT));
    }
  }

  private static byte[] download(ClusterFixture cluster, String path) throws IOException {
    try (var admin = ClusterAdminClient.open(cluster.nodes().credentials());
        var files = ClusterFileStore.open(admin);
        var in = files.read(files.head(path).orElseThrow(), 0, TEXT.length)) {
      return in.readAllBytes();
    }
  }

  /// Returns the backup's path.
  private static String backUp(ClusterFixture cluster, String arguments) {
    return cluster.lumeo("cluster backup " + arguments).lines().toList().getLast();
  }

  private ClusterBackupLocation location(String name) throws IOException {
    return ClusterBackupLocation.of(
        directory.resolve(name).toString(),
        variable ->
            Optional.of(LumeoInProcess.PASSWORD).filter(_ -> variable.equals("RESTIC_PASSWORD")));
  }

  private static void run(Path in, String... command) throws IOException, InterruptedException {
    var process =
        new ProcessBuilder(command).directory(in.toFile()).redirectErrorStream(true).start();
    assertThat(process.getInputStream()).isEmpty();
    assertThat(process.waitFor()).isZero();
  }

  private static Map<Path, Object> changeTimes(Path root) throws IOException {
    var times = new TreeMap<Path, Object>();
    try (var files = Files.walk(root)) {
      for (var file : files.toList()) {
        times.put(file, Files.getAttribute(file, "unix:ctime"));
      }
    }
    return times;
  }

  /// Restarts the master before the second part of its image is requested.
  private record MasterRestartingMonitor(ClusterFixture cluster, AtomicInteger parts)
      implements ProgressMonitor {
    @Override
    public void report(String activity, long done, long total) {}

    @Override
    public boolean isCancelled() {
      var caller =
          StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE).getCallerClass();
      if (InputStream.class.isAssignableFrom(caller) && parts.incrementAndGet() == 2) {
        try {
          cluster.nodes().stop("master-1");
          cluster.nodes().start("master-1");
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
      return false;
    }
  }
}
