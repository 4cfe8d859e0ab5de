package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.BlockDevice;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.compatibility.lvm.LvmGuest;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.server.InProcessCli;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.CephTestCluster;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/// Tests CLI migrations between a real Ceph cluster and every other kind of system.
@Nightly
@Tag("ceph")
@Tag("copies")
@Tag("agent")
@Tag("changes")
@TestMethodOrder(MethodOrderer.MethodName.class)
class MigrationIT {
  private static final int MIB = 1 << 20;
  private static final int BLOCK = 64 << 10;
  private static final Duration BETWEEN_WRITES = Duration.ofMillis(200);

  /// Stops the writer of [LvmGuest] and records the volume's final contents.
  private static final String STOP =
      """
      set -e
      touch /run/stop-data
      until [ -s /run/ended-data ]; do sleep 0.2; done
      umount /mnt/data
      sha256sum </dev/vg/data >/run/sum
      """;

  private static CephTestCluster ceph;

  @TempDir Path directory;

  private final Random random = new Random(1);

  /// The expected volume contents.
  private byte[] model = {};

  @BeforeAll
  static void startCeph(@TempDir Path home) throws IOException {
    ceph = CephTestCluster.start(home.resolve("c"));
  }

  @AfterAll
  static void stopCeph() {
    ceph.close();
  }

  @Test
  void migratesFromLvmToCephAndBackDuringWrites() throws Exception {
    configure("{name: host, kind: lvm}");
    try (var guest = LvmGuest.boot(directory, 300)) {
      var shell = new HostShell(guest.rig, directory);
      guest.shell("lvcreate -q -T -L 200M --poolmetadatasize 4M -V 48M -n data vg/pool");
      guest.mountNew("ext4", "data");
      guest.shell("dd if=/dev/urandom of=/mnt/data/much bs=1M count=12 conv=fsync");
      guest.shell("lvextend -q -L 52M vg/data"); // the area past the file system is written in Ceph
      var much = guest.output("sha256sum </mnt/data/much");

      guest.startWriting("data");
      shell.run("lumeo migration start host:data ceph", "to Ceph");
      assertThat(shell.run("! lumeo migration finish host:data", "too early"))
          .contains("is mounted at /mnt/data");
      var stop = Files.writeString(directory.resolve("stop.sh"), STOP);
      assertThat(shell.run("lumeo migration finish host:data -- sh " + stop, "to Ceph"))
          .contains("is now ceph:data");
      guest.expectWritten("data");
      model = export("data");
      assertThat(guest.output("cat /run/sum")).startsWith(sum(model));
      assertThat(guest.output("dmsetup ls"))
          .as("the old one is inactive")
          .doesNotContain("vg-data");

      migrateBackWhileQemuWrites(shell);

      assertThat(guest.output("sha256sum </dev/vg/data")).startsWith(sum(model));
      guest.shell("vgchange -q -an vg; vgchange -q -ay vg; e2fsck -fn /dev/vg/data");
      assertThat(guest.output("dmsetup ls")).as("the old one after a boot").doesNotContain("moved");
      guest.mount("data");
      assertThat(guest.output("sha256sum </mnt/data/much")).isEqualTo(much);
      guest.shell("echo again >/mnt/data/again; umount /mnt/data");
      assertThat(shell.run("lumeo policy list", "the end")).doesNotContain("move-");
    }
  }

  private void migrateBackWhileQemuWrites(HostShell shell) throws Exception {
    var socket = directory.resolve("qemu.sock");
    var stopped = new CountDownLatch(1);
    var writer = new FutureTask<>(() -> keepWriting(socket, stopped));
    try (var _ =
        ExternalTool.named("qemu-nbd")
            .start(
                "--persistent", "--format=raw", "--socket=" + socket, ceph.qemuAddress("rbd/data"))
            .await(() -> ceph.rbd("status", "data").contains("watcher=") && Files.exists(socket))) {
      assertThat(shell.run("lumeo migration start ceph:data host", "back"))
          .contains(" 0 B transferred");
      assertThat(shell.run("! lumeo migration finish ceph:data", "a client that has not written"))
          .contains("is in use");
      Thread.ofPlatform().daemon().start(writer);
      shell.run("lumeo migration start ceph:data host", "catching up");
      stopped.countDown();
      assertThat(writer.get()).isPositive();
    } finally {
      stopped.countDown();
    }
    assertThat(shell.run("lumeo migration finish ceph:data --wait 10m", "back"))
        .contains("is now host:vg/data, at /dev/vg/data");
  }

  /// Writes until stopped, then once more. Returns the number of writes.
  private int keepWriting(Path socket, CountDownLatch stopped) throws Exception {
    try (var device = NbdClient.connect(UnixDomainSocketAddress.of(socket), "")) {
      int count = 0;
      for (var isLast = false; !isLast; count++) {
        isLast = stopped.await(BETWEEN_WRITES.toMillis(), TimeUnit.MILLISECONDS);
        write(device, 48 * MIB + random.nextInt(4 * MIB - BLOCK));
      }
      return count;
    }
  }

  @Test
  void roundTripsBetweenCephPoolAndCluster() throws Exception {
    var pool = directory.resolve("pool");
    InProcessCli.run("pool", "create", "--dir", pool, "--data-size", "256M").expectSuccess();
    try (var cluster = InProcessCluster.start(directory.resolve("c"), 1, 3, 1)) {
      configure(
          "{name: own, kind: pool, directory: %s}".formatted(pool),
          "{name: fs, kind: lumeofs, credentials: %s}".formatted(cluster.credentials()));
      model = new byte[8 * MIB];
      random.nextBytes(model);
      Arrays.fill(model, 2 * MIB, model.length, (byte) 0);
      ceph.rbd("import", Files.write(directory.resolve("image"), model), "disk");

      move("ceph", "own");
      try (var volumes = ThinVolumeManager.open(PoolFiles.in(pool), null);
          var device = volumes.open("disk")) {
        checkAndWrite(device);
      }
      assertThat(move("own", "ceph")).containsPattern(" (64|128) KiB transferred");
      assertThat(sum(export("disk"))).isEqualTo(sum(model));

      move("ceph", "fs");
      try (var device =
          NbdClient.connect(UnixDomainSocketAddress.of(cluster.nbdSocket(1)), "disk")) {
        checkAndWrite(device);
      }
      assertThat(move("fs", "ceph")).containsPattern(" \\d+ KiB transferred");
      assertThat(sum(export("disk"))).isEqualTo(sum(model));
    }
  }

  /// Returns the output of the start command.
  private String move(String from, String to) {
    var config = directory.resolve("lumeo.yaml");
    var started =
        InProcessCli.run("migration", "start", from + ":disk", to, "--config", config)
            .expectSuccess();
    var finished =
        InProcessCli.run("migration", "finish", from + ":disk", "--wait", "10m", "--config", config)
            .expectSuccess();
    assertThat(finished.stdout()).contains(" 0 B transferred").doesNotContain(" stays on ");
    return started.stdout();
  }

  private void checkAndWrite(BlockDevice device) throws IOException, NoSuchAlgorithmException {
    var content = new byte[model.length];
    device.read(0, MemorySegment.ofArray(content));
    assertThat(sum(content)).isEqualTo(sum(model));
    write(device, random.nextInt(model.length - BLOCK));
  }

  private void write(BlockDevice device, int offset) throws IOException {
    var bytes = new byte[BLOCK];
    random.nextBytes(bytes);
    device.writeThrough(offset, MemorySegment.ofArray(bytes));
    System.arraycopy(bytes, 0, model, offset, BLOCK);
  }

  private void configure(String... hosts) throws IOException {
    var options =
        ceph.options().entrySet().stream()
            .map(option -> option.getKey() + ": " + option.getValue())
            .collect(Collectors.joining(", "));
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        """
        state: %1$s/state
        audit: {file: %1$s/audit.jsonl}
        hosts: [{name: ceph, kind: ceph, %2$s}, %3$s]
        """
            .formatted(directory, options, String.join(", ", hosts)));
  }

  /// Reads the image with Ceph's own tool.
  private byte[] export(String image) throws IOException {
    var file = directory.resolve("exported");
    Files.deleteIfExists(file);
    ceph.rbd("export", "--no-progress", image, file);
    return Files.readAllBytes(file);
  }

  private static String sum(byte[] bytes) throws NoSuchAlgorithmException {
    return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
  }
}
