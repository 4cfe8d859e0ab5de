package io.lumeo.compatibility.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Mounts, exports and compares backups with the kernel and QEMU.
@Tag("copies")
@Tag("host")
@Tag("service")
class BackupMountIT {
  private static final int MIB = BackupRig.MIB;

  @TempDir Path directory;
  private BackupRig rig;
  private Path fileSystem;

  @BeforeEach
  void create() throws IOException {
    rig =
        new BackupRig(
            directory,
            directory.resolve("repository").toString(),
            ExternalTool.find("restic"),
            32 * MIB);
    var files = Files.createDirectories(directory.resolve("files/sub")).getParent();
    for (var name : List.of("kept", "edited", "sub/deleted")) {
      Files.writeString(files.resolve(name), name);
    }
    fileSystem = directory.resolve("ext4");
    ExternalTool.named("mkfs.ext4").run("-q", "-d", files, fileSystem, "8M").expectSuccess();
  }

  @Test
  void aStopUnmountsAndTheNextMountCleansUpAfterAKill() throws IOException {
    rig.write(0, Files.readAllBytes(fileSystem));
    rig.ok("backup create v REPO");
    var mountPoint = directory.resolve("mounted");

    mount("backup mount REPO v@latest " + mountPoint).close();
    try (var mount = mount("backup mount REPO v@latest " + mountPoint)) {
      assertThat(mountPoint.resolve("sub/deleted")).hasContent("sub/deleted");
      assertThatThrownBy(() -> Files.createFile(mountPoint.resolve("new")))
          .hasMessageContaining("Read-only");
      ProcessHandle.of(mount.pid()).orElseThrow().destroy();
      assertThat(mount.awaitEnd()).as(mount.output()).isZero();
    }

    assertThat(mountPoint).isEmptyDirectory();
    assertThat(Path.of("/proc/self/mountinfo")).content().doesNotContain(mountPoint.toString());
  }

  @Test
  void aWritableExportServesTheBackupAndDiscardsTheWrites() throws IOException {
    rig.write(0, Files.readAllBytes(fileSystem));
    rig.ok("backup create v REPO");
    var socket = directory.resolve("nbd.sock");
    try (var export =
        rig.start("backup export REPO v@latest --writable --cache-size 2M --socket " + socket)) {
      var address = export.await(() -> export.output().contains("nbd+unix")).output().strip();

      ExternalTool.named("qemu-img")
          .run("compare", "-f", "raw", "-F", "raw", address, fileSystem)
          .expectSuccess();
      assertThat(
              ExternalTool.named("qemu-io")
                  .run("-f", "raw", "-c", "write -P 7 0 1M", "-c", "read -P 7 0 1M", address)
                  .expectSuccess()
                  .stdout())
          .doesNotContain("failed");
    }
    rig.expectBothRestore(
        rig.ok("backup list REPO").lines().toList().getLast().split("[@ ]", 3)[1],
        BackupRig.content(rig.pool, "v"));
  }

  @Test
  void aDiffListsTheFilesOfEachPartition() throws IOException {
    var table = directory.resolve("table");
    ExternalTool.named("sh")
        .run("-c", "truncate -s 32M $0 && printf '1M,8M\\n10M,8M\\n' | sfdisk -q $0", table)
        .expectSuccess();
    rig.write(0, Arrays.copyOf(Files.readAllBytes(table), 512));
    rig.write(10 * MIB, Files.readAllBytes(fileSystem));
    rig.ok("snapshot create v@monday");
    rig.ok("backup create v@monday REPO");
    for (var edit :
        List.of(
            "rm sub/deleted",
            "rm edited",
            "write %s edited".formatted(table.resolveSibling("files/kept")),
            "mkdir added")) {
      ExternalTool.named("debugfs").run("-w", "-R", edit, fileSystem).expectSuccess();
    }
    rig.write(10 * MIB, Files.readAllBytes(fileSystem));
    rig.ok("snapshot create v@tuesday");

    var result = rig.lumeo("snapshot diff REPO:v@monday v@tuesday").expectSuccess();

    assertThat(result.stdout().lines())
        .containsExactly("+ 2:/added/", "M 2:/edited", "- 2:/sub/deleted");
    assertThat(result.stderr()).contains("skipped: partition 1");
    assertThat(rig.ok("snapshot diff v@monday REPO:v@monday")).isEmpty();
    assertThat(rig.lumeo("snapshot diff v@monday").expectSuccess().stdout())
        .isEqualTo(result.stdout());
    try (var mount =
        mount("snapshot mount v@monday --partition 2 " + directory.resolve("second"))) {
      assertThat(directory.resolve("second/sub/deleted")).hasContent("sub/deleted");
      ProcessHandle.of(mount.pid()).orElseThrow().destroy();
      assertThat(mount.awaitEnd()).as(mount.output()).isZero();
    }
    assertThat(rig.lumeo("backup mount REPO v@monday " + directory.resolve("mounted")).stderr())
        .contains("--partition: 1 (8 MiB), 2 (8 MiB)");
  }

  @Test
  void aDirectoryIsRestoredWithoutOverwritingOrFollowingLinks() throws IOException {
    ExternalTool.named("debugfs")
        .run("-w", "-R", "symlink escape /etc", fileSystem)
        .expectSuccess();
    rig.write(0, Files.readAllBytes(fileSystem));
    rig.ok("backup create v REPO");
    var target = Files.createDirectory(directory.resolve("target"));
    var command = "backup restore REPO v@latest %s --file ".formatted(target);

    rig.ok(command + "/sub");

    assertThat(target.resolve("sub/deleted")).hasContent("sub/deleted");
    assertThat(rig.lumeo(command + "/sub").stderr()).contains("already exists");
    assertThat(rig.lumeo(command + "/escape/passwd").stderr()).contains("symbolic link");
    assertThat(target.toFile().list()).containsExactly("sub");
  }

  private ExternalTool.Background mount(String command) {
    var mount = rig.start(command);
    return mount.await(() -> mount.output().contains("is mounted"));
  }
}
