package io.lumeo.compatibility.pool;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.SYNC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.server.InProcessCli;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests snapshot inspection of a native pool with the real kernel under adverse conditions. Needs
/// root and `/dev/fuse`.
@Tag("cli")
@Tag("service")
class OwnPoolInspectionIT {
  /// A distinctive size that identifies this run's loop device.
  private final long oddSectors = 37 * 2048 + 8 * (1 + new Random().nextLong(20_000));

  @TempDir Path pool;
  @TempDir Path scratch;

  @ParameterizedTest
  @ValueSource(strings = {"ext4", "xfs"})
  void fileIsRestoredFromFullPoolOnlineAndOffline(String fileSystem) throws IOException {
    run(
        "pool",
        "create",
        "--data-size",
        "128M",
        "--meta-size",
        "8M",
        "-O",
        "error-if-no-space=true");
    try (var lumeo = LumeoUpProcess.in(pool)) {
      takeSnapshotWithDirtyLog(lumeo, fileSystem);
      fill();
      assertThat(run("pool", "status")).contains("out_of_data_space");

      restoreAndVerify(scratch.resolve("served"));
    }
    restoreAndVerify(scratch.resolve("stopped"));
  }

  @Test
  void aMountedVolumeIsComparedAndItsFilesAreRestoredByTheirHostPaths() throws IOException {
    run("pool", "create", "--data-size", "128M", "--meta-size", "8M");
    var mountPoint = Files.createDirectory(scratch.resolve("mnt"));
    var password =
        "--password-file="
            + Files.writeString(Files.createTempFile(scratch, "key", ""), "a long password");
    var repository = scratch.resolve("repository");
    try (var lumeo = LumeoUpProcess.in(pool)) {
      run("volume", "create", "v", "32M");
      lumeo.mount("v", mountPoint, "--fs", "ext4");
      try {
        var note = Files.writeString(mountPoint.resolve("note"), "as it was", CREATE, SYNC);
        run("snapshot", "create", "v@s");
        run("backup", "init", repository, password);
        run("backup", "create", "v@s", repository, password);
        Files.delete(note);

        assertThat(run("snapshot", "diff", "v@s")).isEqualToIgnoringNewLines("- /note");
        run("snapshot", "restore", "v@s", "--file", note, "--to", scratch.resolve("a"));
        run("snapshot", "restore", "v@s", "--file", "/./note", "--to", scratch.resolve("b"));
        run("backup", "restore", repository, "v@s", scratch, "--file", note, password);
      } finally {
        lumeo.umount("v");
      }
    }
    for (var copy : List.of("a/note", "b/note", "note")) {
      assertThat(scratch.resolve(copy)).hasContent("as it was");
    }
  }

  /// The file system is not frozen, so the file exists only in its journal.
  private void takeSnapshotWithDirtyLog(LumeoUpProcess lumeo, String fileSystem)
      throws IOException {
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
    var written =
        ExternalTool.named("qemu-io").run("-f", "raw", "-c", "write -P 1 0 128M", address);
    assertThat(written.stdout() + written.stderr()).contains("No space left");
  }

  private void restoreAndVerify(Path directory) {
    run("snapshot", "restore", "v@s", "--file", "note", "--to", directory);
    assertThat(directory.resolve("note")).hasContent("as it was");
    assertThat(run("snapshot", "verify", "v@s")).contains("can be read");
    assertThat(run("volume", "list")).doesNotContain("verify");
  }

  /// A terminal signals the whole process group, whereas `kill` leaves the checker running.
  @ParameterizedTest
  @ValueSource(
      strings = {
        "kill -INT 0",
        "kill -TERM $PPID; exec tail -f /dev/null",
        "kill -KILL $$",
        "exit 32"
      })
  @Nightly
  void aStopIsNotTakenForDamageAndLeavesNothing(String checker) throws IOException {
    var stopped = verifyUntil(checker, "").expectExit(1);

    assertThat(stopped.stdout())
        .containsPattern("was (stopped|interrupted)")
        .doesNotContain("failed verification");
    assertThat(run("volume", "list")).doesNotContain("verify");
    await().until(() -> !isAttached());
  }

  @Test
  void leftoversOfKilledVerificationAreCleanedUp() throws IOException {
    var finish = "lumeo plan finish $(lumeo plan list | grep -oE -m1 '[0-9A-Z]{26}')";
    var killed =
        verifyUntil("kill -KILL 0", "cat /sys/block/loop*/size; " + finish).expectSuccess();

    assertThat(killed.stdout().lines()).as("it was attached").contains(Long.toString(oddSectors));
    assertThat(run("volume", "list")).doesNotContain("verify");
    await().until(() -> !isAttached());
  }

  /// Runs a verification with the checker replaced by a script, in a private mount namespace where
  /// `afterwards` also runs.
  private ExternalTool.Result verifyUntil(String checks, String afterwards) throws IOException {
    run("pool", "create", "--data-size", "128M", "--meta-size", "8M");
    run("volume", "create", "v", oddSectors * 512);
    try (var lumeo = LumeoUpProcess.in(pool)) {
      lumeo.mount("v", Files.createDirectory(scratch.resolve("mnt")), "--fs", "ext4");
    }
    run("snapshot", "create", "v", "s");
    var checker = scratch.resolve("e2fsck");
    Files.writeString(checker, "#!/bin/sh\n" + checks + "\n");
    Files.setPosixFilePermissions(checker, PosixFilePermissions.fromString("rwx------"));
    var script =
        """
        mount --bind "$1" "$2" || exit
        lumeo() { "$0" "$@"; }
        setsid --wait env --default-signal=INT "$0" snapshot verify v@s
        """;
    return ExternalTool.of(PrivateMountNamespace.with())
        .with("LUMEO_DIR", pool.toString())
        .run(
            "sh", "-c", script + afterwards, Launcher.path(), checker, ExternalTool.find("e2fsck"));
  }

  private boolean isAttached() {
    var sizes = ExternalTool.named("sh").run("-c", "cat /sys/block/loop*/size").stdout();
    return sizes.lines().anyMatch(Long.toString(oddSectors)::equals);
  }

  private String run(Object... words) {
    var all = Stream.concat(Stream.of(words), Stream.of("--dir", pool));
    return InProcessCli.run(all.toArray()).expectSuccess().stdout();
  }
}
