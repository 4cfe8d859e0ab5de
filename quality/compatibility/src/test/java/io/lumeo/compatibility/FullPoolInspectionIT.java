package io.lumeo.compatibility;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.SYNC;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.server.WholeCommand;
import io.lumeo.testing.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A pool without a free block gives a file back and verifies a snapshot, although the file system
/// has to replay its log first. Needs root and `/dev/fuse`.
@Tag("cli")
class FullPoolInspectionIT {
  @TempDir Path pool;
  @TempDir Path scratch;

  @ParameterizedTest
  @ValueSource(strings = {"ext4", "xfs"})
  void servedAndStopped(String fileSystem) throws IOException {
    run("pool", "create", "--data-size", "128M", "--meta-size", "8M", "--error-if-no-space");
    try (var lumeo = LumeoUp.in(pool)) {
      takeSnapshotWithDirtyLog(lumeo, fileSystem);
      fill();
      assertThat(run("pool", "status")).contains("out_of_data_space");

      restoreAndVerify(scratch.resolve("served"));
    }
    restoreAndVerify(scratch.resolve("stopped"));
  }

  /// The file system is not frozen, so only its log knows of the file.
  private void takeSnapshotWithDirtyLog(LumeoUp lumeo, String fileSystem) throws IOException {
    var mountPoint = Files.createDirectory(scratch.resolve("mnt"));
    run("volume", "create", "v", "512M");
    lumeo.mount("v", mountPoint, "--fs", fileSystem);
    Files.write(mountPoint.resolve("note"), "as it was".getBytes(US_ASCII), CREATE, SYNC);
    run("snapshot", "create", "v", "s");
    lumeo.umount("v");
  }

  private void fill() {
    run("volume", "create", "filler", "1G");
    var address = "nbd+unix:///filler?socket=" + pool.resolve("nbd.sock");
    var written = Tool.named("qemu-io").run("-f", "raw", "-c", "write -P 1 0 128M", address);
    assertThat(written.stdout() + written.stderr()).contains("No space left");
  }

  private void restoreAndVerify(Path folder) {
    run("snapshot", "restore", "v@s", "--file", "note", "--to", folder);
    assertThat(folder.resolve("note")).hasContent("as it was");
    assertThat(run("snapshot", "verify", "v@s")).contains("can be read");
    assertThat(run("volume", "list")).doesNotContain("verify");
  }

  private String run(Object... words) {
    var all = Stream.concat(Stream.of(words), Stream.of("--dir", pool));
    return WholeCommand.run(all.toArray()).expectSuccess().stdout();
  }
}
