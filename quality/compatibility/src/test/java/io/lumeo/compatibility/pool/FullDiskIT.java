package io.lumeo.compatibility.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.compatibility.DeviceContents;
import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.TestMountCleaner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests pools on a tmpfs that is too small or full. Commands must print a one-line error, exit
/// with code 12 and leave nothing behind. Needs root.
@Tag("cli")
@Tag("service")
class FullDiskIT {
  private static final int MIB = 1 << 20;
  private static final int OUT_OF_SPACE = 12;

  @TempDir Path scratch;

  private Path disk;

  @BeforeEach
  void aSmallDisk() throws IOException {
    disk = Files.createDirectory(scratch.resolve("disk"));
    ExternalTool.named("mount").run("-t", "tmpfs", "-o", "size=20m", "tmpfs", disk).expectSuccess();
  }

  @AfterEach
  void takeItDown() {
    TestMountCleaner.unmount(disk);
  }

  private static ExternalTool lumeo() {
    return ExternalTool.of(LumeoUpProcess.command());
  }

  private void fill(int bytes) throws IOException {
    Files.write(disk.resolve("other"), new byte[bytes]);
  }

  @Test
  void aPoolThatDoesNotFitIsNotBegun() throws IOException {
    fill(10 * MIB);
    var pool = disk.resolve("pool");
    assertThat(
            lumeo()
                .run("pool", "create", "--dir", pool, "--data-size", "1G")
                .expectExit(OUT_OF_SPACE)
                .stderr())
        .startsWith(
            "lumeo: not enough space for 16 MiB of metadata at " + pool.resolve("pool.meta"))
        .contains(" free; choose another location or a smaller --meta-size")
        .hasLineCount(1);
    assertThat(pool).doesNotExist();
  }

  @Test
  void serverWithoutSpaceReportsErrorAndLeavesNoPool() throws IOException {
    fill(10 * MIB);
    var directory = disk.resolve("data");
    var outcome =
        lumeo().run("up", directory, "--nbd", "unix", "--rest", "0").expectExit(OUT_OF_SPACE);
    assertThat(outcome.stderr()).startsWith("lumeo: ").contains("no space left").hasLineCount(1);
    assertThat(outcome.stdout()).isEmpty();
    assertThat(directory).isEmptyDirectory();
  }

  /// The data file is sparse, so a full disk is detected only on write.
  @Test
  void writesFailOneByOneWhenTheDiskBelowIsFullAndGoOnWhenItIsNot() throws IOException {
    try (var up = LumeoUpProcess.in(disk.resolve("data"))) {
      var uri = "nbd+unix:///vol0?socket=" + disk.resolve("data/nbd.sock");
      up.run("pool", "set", "no-space-timeout=1").expectSuccess();
      var image = scratch.resolve("image");
      Files.write(image, DeviceContents.random(new Random(1), 8 * MIB));
      assertThat(ExternalTool.named("nbdcopy").run(image, uri).expectExit(1).stderr())
          .contains("No space left on device");
      up.awaitLogged("free or add space on its file system, " + disk.toRealPath() + " (tmpfs)");
      assertThat(up.run("snapshot", "create", "vol0", "full").exit()).isIn(0, OUT_OF_SPACE);

      ExternalTool.named("mount").run("-o", "remount,size=64m", disk).expectSuccess();
      ExternalTool.named("nbdcopy").run(image, uri).expectSuccess();
    }
    lumeo().run("pool", "check", "--dir", disk.resolve("data")).expectSuccess();

    ExternalTool.named("mount").run("-o", "remount,ro", disk).expectSuccess();
    assertThat(
            lumeo().run("volume", "list", "--dir", disk.resolve("data")).expectSuccess().stdout())
        .as("what cannot be written can be looked at")
        .contains("vol0");
  }
}
