package io.lumeo.compatibility.pool;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.compatibility.containers.PluginProcess;
import io.lumeo.service.client.DirectoryPoolStorageSystem;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.Launcher;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// `lumeo volume mount` on this machine, by FUSE and a loop device. Needs root and `/dev/fuse`.
@Tag("cli")
@Tag("host")
@Tag("service")
class MountIT {
  private static final int OTHER_USER = 54321;

  @TempDir private static Path served;

  private static LumeoUpProcess lumeo;

  @TempDir Path scratch;

  private Path mountPoint;

  @BeforeAll
  static void serve() {
    lumeo = LumeoUpProcess.in(served);
  }

  @AfterAll
  static void stop() {
    lumeo.close();
  }

  @BeforeEach
  void makeAVolume() throws IOException {
    mountPoint = Files.createDirectory(scratch.resolve("mnt"));
    lumeo.run("volume", "create", "v", "1G").expectSuccess();
  }

  @AfterEach
  void leaveNothing() throws IOException {
    lumeo.umountAll();
    var pool =
        new DirectoryPoolStorageSystem(
            "own", served, served.resolve("state"), InstantSource.system(), new Random());
    for (var volume : pool.inventory().volumes()) {
      pool.apply(pool.plan(new Change.Delete(volume.uuid())), ProgressMonitor.none());
    }
    assertThat(leftOnTheMachine()).isEmpty();
  }

  /// Returns this test's remaining mounts and the processes that expose its volumes.
  private String leftOnTheMachine() throws IOException {
    var left = new StringBuilder();
    Files.readString(Path.of("/proc/self/mountinfo"))
        .lines()
        .filter(line -> line.contains(scratch.toString()))
        .forEach(left::append);
    PluginProcess.proxies(served).forEach(left::append);
    PluginProcess.proxies(scratch).forEach(left::append);
    return left.toString();
  }

  @ParameterizedTest
  @ValueSource(strings = {"ext4", "xfs"})
  void filesPersistAcrossRemount(String fileSystem) throws Exception {
    var content = Files.createDirectory(scratch.resolve("content"));
    FileSystemImage.fill(content, new Random(7), 60);

    lumeo.mount("v", mountPoint, "--fs", fileSystem);
    ExternalTool.named("cp").run("-r", content + "/.", mountPoint).expectSuccess();
    lumeo.umount("v");
    assertThat(mountPoint).isEmptyDirectory();
    assertThat(leftOnTheMachine()).isEmpty();

    lumeo.mount("v", mountPoint);
    expectSame(content, mountPoint);
  }

  /// The directory's owner could replace any subdirectory with a link and make root mount over its
  /// target.
  @Test
  void nothingIsMountedWithinThePoolsDirectory() throws Exception {
    lumeo.mount("v", mountPoint, "--fs", "ext4");
    var device = ExternalTool.named("findmnt").run("-no", "SOURCE", mountPoint).stdout().strip();
    var shown =
        Path.of(ExternalTool.named("losetup").run("-nO", "BACK-FILE", device).stdout().strip())
            .getParent();

    assertThat(shown.toRealPath().startsWith(served.toRealPath())).isFalse();
    assertThat(shown.resolve("disk")).isRegularFile();

    lumeo.umount("v");
    assertThat(shown).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(strings = {"ext4", "xfs"})
  void snapshotIsMountedReadOnlyAlongsideOrigin(String fileSystem) throws Exception {
    lumeo.mount("v", mountPoint, "--fs", fileSystem);
    Files.writeString(mountPoint.resolve("note"), "as it was");
    ExternalTool.named("fsfreeze").run("--freeze", mountPoint).expectSuccess();
    try {
      lumeo.run("snapshot", "create", "v", "s").expectSuccess();
    } finally {
      ExternalTool.named("fsfreeze").run("--unfreeze", mountPoint).expectSuccess();
    }
    Files.writeString(mountPoint.resolve("note"), "as it is");

    var before = scratch.resolve("missing/before");
    lumeo.mount("s", before);

    assertThat(before.resolve("note")).hasContent("as it was");
    assertThat(mountPoint.resolve("note")).hasContent("as it is");
    ExternalTool.named("touch").run(before.resolve("new")).expectExit(1);
  }

  /// The capability only lets the user reach this checkout and the pool.
  @Test
  void unprivilegedMountReportsThatRootIsRequired() {
    var result =
        ExternalTool.named("setpriv")
            .run(
                "--reuid=" + OTHER_USER,
                "--inh-caps=+dac_override",
                "--ambient-caps=+dac_override",
                "--securebits=+no_setuid_fixup",
                Launcher.path(),
                "volume",
                "mount",
                "v",
                mountPoint,
                "--dir",
                served);

    assertThat(result.expectExit(8).stderr()).contains("require root");
  }

  @Test
  void aMountThatFailsLeavesNothing() throws Exception {
    assertThat(lumeo.run("volume", "mount", "v", mountPoint).expectExit(2).stderr())
        .isEqualTo("lumeo: 'v' has no file system; create one with --fs ext4 or --fs xfs\n");
    lumeo.run("snapshot", "create", "v", "s").expectSuccess();
    assertThat(lumeo.run("volume", "mount", "s", mountPoint).expectExit(13).stderr())
        .isEqualTo(
            "lumeo: 's' has no file system and is read-only; create the file system on a"
                + " writable volume\n");

    assertThat(leftOnTheMachine()).isEmpty();
  }

  @Test
  void aDamagedStartLeadsToTheScrubAndThenToFsck() throws Exception {
    var directory = scratch.resolve("pool");
    try (var own = LumeoUpProcess.in(directory)) {
      own.run("volume", "create", "d", "64M").expectSuccess();
      ExternalTool.named("qemu-io")
          .run(
              "-f",
              "raw",
              "-c",
              "write -P 1 0 64k",
              "nbd+unix:///d?socket=" + directory.resolve("nbd.sock"))
          .expectSuccess();
      try (var data = new RandomAccessFile(directory.resolve("pool.data").toFile(), "rw")) {
        data.writeInt(0);
      }

      assertThat(own.run("volume", "mount", "d", mountPoint).stderr())
          .contains("'d' may be damaged", "pool scrub");
      own.run("pool", "scrub", "--accept", "--yes");
      assertThat(own.run("volume", "mount", "d", mountPoint).stderr())
          .contains("fsck")
          .doesNotContain("--fs");
    }
  }

  @Test
  void mountedVolumeIsNotChangedUnderFileSystem() {
    lumeo.mount("v", mountPoint, "--fs", "ext4");
    lumeo.run("snapshot", "create", "v", "s").expectSuccess();

    var shown = lumeo.run("volume", "show", "v", "--output", "json").expectSuccess().stdout();
    var id = shown.replaceFirst("(?s).*\"id\" ?: ?(\\d+).*", "$1");

    for (var command :
        new String[] {
          "snapshot rollback v --to s",
          "volume resize v 512M",
          "volume delete v",
          "volume rename v w",
          "pool set read-only=true",
          "pool message delete " + id
        }) {
      var words =
          (command + (command.matches(".* (rename|set) .*") ? "" : " --yes")).split(" ", -1);
      assertThat(lumeo.run((Object[]) words).expectExit(7).stderr())
          .as(command)
          .startsWith(
              "lumeo: 'v' is mounted at %s; unmount it first with 'lumeo volume umount v --dir /"
                  .formatted(mountPoint));
    }
    lumeo.umount("v");
    lumeo.run("snapshot", "rollback", "v", "--to", "s", "--yes").expectSuccess();
  }

  @Test
  void existingFileSystemIsNotReformatted() throws IOException {
    lumeo.mount("v", mountPoint, "--fs", "ext4");
    lumeo.umount("v");

    assertThat(lumeo.run("volume", "mount", "v", mountPoint, "--fs", "xfs").expectExit(11).stderr())
        .contains("'v' already contains ext4 and will not be reformatted");

    var origin = Files.writeString(scratch.resolve("origin"), "no file system, and precious");
    lumeo.run("volume", "create", "o", "1G", "--external-origin", origin).expectSuccess();
    assertThat(lumeo.run("volume", "mount", "o", mountPoint, "--fs", "xfs").expectExit(11).stderr())
        .contains("'o' contains unrecognized data and will not be formatted");

    var header = ByteBuffer.allocate(4096).put("LUKS".getBytes(US_ASCII)).putInt(0xbabe0002);
    var encrypted = Files.write(scratch.resolve("encrypted"), header.array());
    lumeo.run("volume", "create", "e", "1G", "--external-origin", encrypted).expectSuccess();
    var mount = lumeo.run("volume", "mount", "e", mountPoint, "--fs", "xfs");
    assertThat(mount.stderr())
        .contains("'e' is encrypted; get a device with 'lumeo volume attach e --dir ");

    var table = ByteBuffer.allocate(4096).putShort(510, (short) 0x55aa);
    var disk = Files.write(scratch.resolve("partitioned"), table.array());
    lumeo.run("volume", "create", "p", "1G", "--external-origin", disk).expectSuccess();
    assertThat(lumeo.run("volume", "mount", "p", mountPoint).stderr())
        .contains("'p' has partitions (dos)");
  }

  @Test
  void aVolumeCanBeUnmountedWhenItsServerIsGone() throws Exception {
    try (var other = LumeoUpProcess.in(scratch.resolve("pool"))) {
      other.mount("vol0", mountPoint, "--fs", "ext4");
      other.kill();
      assertThat(other.run("volume", "umount", "vol0").expectExit(7).stderr())
          .contains("start its server, or discard unwritten data with --force");
      other.umount("vol0", "--force", "--yes");
    }
    assertThat(leftOnTheMachine()).isEmpty();
  }

  @Test
  void setuidProgramsAndDeviceFilesRequireOptIn() throws Exception {
    lumeo.mount("v", mountPoint, "--fs", "ext4");
    ExternalTool.named("install")
        .run("-m", "4755", "-o", OTHER_USER, ExternalTool.find("id"), mountPoint)
        .expectSuccess();
    ExternalTool.named("mknod").run(mountPoint.resolve("null"), "c", 1, 3).expectSuccess();
    var id = ExternalTool.of(List.of(mountPoint.resolve("id").toString()));

    assertThat(id.run("-u").stdout()).isEqualTo("0\n");
    ExternalTool.named("cat").run(mountPoint.resolve("null")).expectExit(1);
    assertThat(mountOptions()).contains("nosuid", "nodev");

    lumeo.umount("v");
    lumeo.mount("v", mountPoint, "--suid", "--dev");
    ExternalTool.named("cat").run(mountPoint.resolve("null")).expectSuccess();
    assertThat(mountOptions()).doesNotContain("nosuid", "nodev");
  }

  private String mountOptions() {
    return ExternalTool.named("findmnt").run("-no", "OPTIONS", mountPoint).expectSuccess().stdout();
  }

  private static void expectSame(Path expected, Path found) {
    ExternalTool.named("diff").run("-r", "-x", "lost+found", expected, found).expectSuccess();
  }
}
