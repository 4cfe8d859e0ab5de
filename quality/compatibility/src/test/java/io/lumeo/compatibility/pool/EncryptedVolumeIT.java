package io.lumeo.compatibility.pool;

import static io.lumeo.compatibility.EncryptedVolumeScenario.PLAINTEXT;
import static io.lumeo.compatibility.EncryptedVolumeScenario.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.compatibility.EncryptedVolumeScenario;
import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.filesystem.LuksHeader;
import io.lumeo.server.InProcessCli;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Encrypted volumes of a pool, by FUSE and a loop device. Needs root.
@Tag("host")
@Tag("service")
@Tag("filesystem")
class EncryptedVolumeIT {
  @TempDir private Path scratch;
  private LumeoUpProcess lumeo;
  private EncryptedVolumeScenario scenario;

  @BeforeEach
  void serve() {
    lumeo = LumeoUpProcess.in(scratch.resolve("pool"));
    scenario = new EncryptedVolumeScenario(lumeo::run, "", scratch);
  }

  @AfterEach
  void stop() {
    try (var _ = lumeo) {
      run("volume umount %s/mnt"); // unless the test has
    }
  }

  @Test
  void poolHasNoPlaintextAndOtherProgramsOpenTheImage() throws IOException {
    scenario.run();
    EncryptedVolumeScenario.expectNoSecretIn(scratch.resolve("pool"));

    ok("snapshot restore secret@old --file /note --to %s/files");
    assertThat(scratch.resolve("files/note")).hasContent(PLAINTEXT);
    ok("volume export secret %s/image.raw");
    ExternalTool.named("cryptsetup")
        .run(
            "open",
            "--test-passphrase",
            "--key-file",
            key(scratch, 'b'),
            scratch.resolve("image.raw"))
        .expectSuccess();
  }

  /// The image is what REST and the CSI controller create.
  @Test
  void volumeWithoutAKeyTakesNoDataUntilItHasOne() throws IOException {
    var image = ByteBuffer.allocate(32 << 20).put(LuksHeader.placeholder());
    Files.write(scratch.resolve("keyless.raw"), image.array());
    ok("volume import v %s/keyless.raw");
    var uri = "nbd+unix:///v?socket=" + scratch.resolve("pool/nbd.sock");

    for (var write : List.of("0 4k", "512 512", "1M 4k", "8M 4k", "-z 0 1M")) {
      var refused = ExternalTool.named("qemu-io").run("-f", "raw", "-c", "write " + write, uri);
      assertThat(refused.stdout()).as(write).contains("Operation not permitted");
    }

    ok("volume mount v %s/mnt --fs ext4 --key-file " + key(scratch, 'a'));
    Files.writeString(scratch.resolve("mnt/note"), PLAINTEXT);
    ok("volume umount v");
    scenario.expectNote("v", key(scratch, 'a'));
  }

  @Test
  @Nightly
  void copiesStayEncryptedAndOpenWithTheirKey() throws IOException {
    scenario.run();
    var password = " --password-file " + key(scratch, 'c');
    ok("snapshot verify secret@old");
    ok("volume clone secret@old twin");
    ok("backup init %s/repo" + password);
    ok("backup create secret@old %s/repo" + password);
    ok("backup restore %s/repo secret@old %s/restored" + password);
    ok("snapshot copy secret@old %s/replica");
    ok("volume export secret@old %s/image.qcow2");
    ok("volume import imported %s/image.qcow2");
    for (var name : List.of("twin", "imported", "%s/restored:secret", "%s/replica:secret@old")) {
      assertThat(ok("volume show " + name)).as(name).contains("encrypted");
    }
    scenario.expectNote("imported", key(scratch, 'a'));

    var moved = Files.move(key(scratch, 'a'), scratch.resolve("moved"));
    var restore = "backup restore %s/repo secret@old %s/note --file /note" + password;
    assertThat(run(restore).expectExit(8).stderr()).contains("does not open");
    ok(restore + " --key-file " + moved);
    assertThat(scratch.resolve("note")).hasContent(PLAINTEXT);

    assertThat(run("volume resize secret 500M --yes").stderr())
        .contains("cannot shrink an encrypted volume");
    assertThat(run("volume set secret --remove-tag lumeo.encrypted=2097152").stderr())
        .contains("cannot be turned on or off");
    ok("snapshot rollback secret --to old --yes");
    scenario.expectNote("secret", moved);
    assertThat(ok("volume show secret")).contains("encrypted");
  }

  @Test
  @Nightly
  void recoveredMachineOpensItsVolumeWithTheKey() throws IOException {
    var key = key(scratch, 'a');
    var password = " --password-file " + key(scratch, 'c');
    ok("volume create v 32M --encrypt --key-file " + key);
    ok("volume mount v %s/mnt --fs ext4");
    Files.writeString(scratch.resolve("mnt/note"), PLAINTEXT);
    ok("volume umount v");
    ok("backup init offsite %s/repo" + password);
    ok("backup create v offsite");

    ok("backup restore %s/repo --all %s/recovered --yes" + password);

    EncryptedVolumeScenario.expectNoSecretIn(scratch.resolve("recovered"));
    try (var recovered = LumeoUpProcess.in(scratch.resolve("recovered"))) {
      assertThat(recovered.run("volume", "show", "v").stdout()).contains("encrypted");
      new EncryptedVolumeScenario(recovered::run, "", scratch).expectNote("v", key);
    }
  }

  @Test
  void emptyFileSystemIsThinAndFstabOptionsOpenIt() throws IOException {
    var key = key(scratch, 'a');
    ok("volume create big 100G --encrypt --key-file " + key);
    ok("volume mount big %s/mnt --fs ext4");
    assertThat(ok("volume trim big")).contains("is not trimmed");
    ok("volume umount big");
    assertThat(
            ok("volume show big --output json")
                .replaceFirst("(?s).*?\"usedBytes\" ?: ?(\\d+).*", "$1"))
        .asLong()
        .isLessThan(32L << 20);

    var moved = Files.move(key, scratch.resolve("moved"));
    assertThat(run("volume mount big %s/mnt --fs ext4").expectExit(8).stderr())
        .contains("knows no key file");
    assertThat(run("volume mount vol0 %s/mnt --fs ext4 --key-file " + moved).expectExit(2).stderr())
        .contains("no LUKS1 header");
    ExternalTool.of(List.of(Path.of(Launcher.path()).resolveSibling("mount.lumeo").toString()))
        .run(scratch + "/pool:big", scratch.resolve("mnt"), "-o", "nofail,key-file=" + moved)
        .expectSuccess();
  }

  @Test
  @Nightly
  void filesAreRestoredFromAPartitionBehindAPassphrase() throws IOException {
    ok(
        "volume create disk 34M --encrypt --key-file "
            + Files.writeString(scratch.resolve("key"), "grüne Wiese\n"));
    var files = Files.createDirectory(scratch.resolve("files"));
    Files.writeString(files.resolve("note"), PLAINTEXT);
    var device = Path.of(ok("volume attach disk").strip());
    var table =
        ByteBuffer.allocate(1 << 20)
            .order(ByteOrder.LITTLE_ENDIAN)
            .put(450, (byte) 0x83)
            .putInt(454, 2048)
            .putInt(458, 32768)
            .putShort(510, (short) 0xaa55);
    Files.write(device, table.array(), StandardOpenOption.WRITE);
    ExternalTool.named("mkfs.ext4")
        .run("-qF", "-E", "offset=1048576", "-d", files, device, "16M")
        .expectSuccess();
    ok("volume detach disk");

    var password = " --password-file " + key(scratch, 'c');
    ok("backup init %s/repo" + password);
    ok("backup create disk %s/repo" + password);
    ok("backup restore %s/repo disk@latest %s/note --file /note" + password);
    assertThat(scratch.resolve("note")).hasContent(PLAINTEXT);
  }

  @Test
  void theDoctorAndARollbackNameTheKeyThatOlderDataNeeds() throws IOException {
    var old = key(scratch, 'a');
    ok("volume create v 32M --encrypt --key-file " + old);
    ok("snapshot create v@old");
    ok(
        "backup init vault %s --password-file %s"
            .formatted(
                scratch.resolve("vault"),
                Files.writeString(scratch.resolve("password"), "secret")));
    ok("backup create v@old vault");
    assertThat(run("doctor").stdout()).doesNotContain("current key");

    ok("volume change-key v --key-file %s --new-key-file %s".formatted(old, key(scratch, 'b')));
    Files.delete(old);

    for (var command : List.of("doctor", "snapshot rollback v@old")) {
      assertThat(run(command).toString()).contains("not its current key", old + ", which is gone");
    }
  }

  /// The private `/etc` keeps the line out of this machine's fstab.
  @Test
  @Nightly
  void keyChangeUpdatesFstab() throws IOException {
    ok("volume create v 32M --encrypt --key-file " + key(scratch, 'a'));
    key(scratch, 'b');
    var script =
        """
        cd "$1"; export LUMEO_DIR=$1/pool
        for d in /etc /usr/sbin; do
          mkdir -p upper$d work$d
          mount -t overlay -o "lowerdir=$d,upperdir=upper$d,workdir=work$d" none $d
        done
        rm -f /sbin/mount.lumeo
        "$0" volume mount v mnt --fs ext4 --persistent
        "$0" volume umount v
        "$0" volume change-key v --key-file a.key --new-key-file b.key
        mount "$1/mnt"
        mount -o remount,noatime "$1/mnt"
        "$0" volume umount v
        cat /etc/fstab
        """;
    assertThat(
            ExternalTool.of(PrivateMountNamespace.keeping(scratch))
                .within(Duration.ofMinutes(5))
                .run("sh", "-ec", script, Launcher.path(), scratch)
                .expectSuccess()
                .stdout())
        .contains("key-file=" + scratch.resolve("b.key"));
  }

  private String ok(String line) {
    return run(line).expectSuccess().stdout();
  }

  private ExternalTool.Result run(String line) {
    return InProcessCli.runWith(
        Map.of("LUMEO_DIR", scratch + "/pool"),
        (Object[]) line.replace("%s", scratch.toString()).split(" ", -1));
  }
}
