package io.lumeo.compatibility.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cli.ExitCode;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.rig.FetchedTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests backups of a real pool in a directory that Debian's restic uses too.
@Tag("copies")
@Tag("service")
class ResticRepositoryIT {
  private static final int MIB = BackupRig.MIB;

  private final Random random = new Random(1);

  @TempDir Path directory;
  private Path repository;

  private BackupRig rig(long volumeBytes) {
    repository = directory.resolve("repository");
    return new BackupRig(
        directory, repository.toString(), ExternalTool.find("restic"), volumeBytes);
  }

  @SeededTest(seeds = 1, nightly = 5)
  void bothProgramsRestoreEveryBackupOfARandomHistory(Random seeded) throws IOException {
    rig(8 * MIB + 4096).expectRandomHistoryRestores(seeded);
  }

  @Test
  void resticKeepsItsOwnBackupsThereAndCopiesOurs() throws IOException {
    var rig = rig(4 * MIB);
    var files = Files.createDirectories(directory.resolve("files/sub"));
    var noise = new byte[5 * MIB];
    random.nextBytes(noise);
    Files.write(files.resolve("noise"), noise);
    Files.createSymbolicLink(files.resolve("link"), Path.of("noise"));
    rig.write(MIB, MIB, random);
    assertThat(rig.lumeo("backup create v REPO").expectSuccess().stderr())
        .contains("if you lose the password")
        .doesNotContain(BackupRig.PASSWORD);
    rig.restic("backup " + files.getParent());

    var other = directory.resolve("other");
    rig.variables.put("RESTIC_FROM_PASSWORD", BackupRig.PASSWORD);
    rig.restic("init --repo " + other);
    rig.restic("copy --from-repo REPO --repo " + other);
    rig.ok("backup restore %s v@latest %s".formatted(other, directory.resolve("copied")));
    assertThat(BackupRig.content(directory.resolve("copied"), "v"))
        .isEqualTo(BackupRig.content(rig.pool, "v"));
    assertThat(rig.ok("backup create v " + other)).contains("0 B read");

    rig.ok("backup forget REPO v@latest --yes");
    assertThat(rig.ok("backup prune REPO")).startsWith("1 MiB freed");
    assertThat(rig.ok("backup verify REPO")).contains("verified: 1, damaged: 0");
    rig.restic("check --read-data");
    rig.restic("restore latest --target " + directory.resolve("back"));
    assertThat(Path.of(directory + "/back" + files, "noise")).hasBinaryContent(noise);
  }

  @Test
  void eachProgramHonorsTheOthersLock() throws IOException {
    var rig = rig(64 * MIB);
    rig.write(0, 32 * MIB, random);
    rig.ok("backup init REPO");
    try (var _ =
        rig.start("backup create v REPO --upload-limit 256K").await(() -> count("locks") > 0)) {
      assertThat(rig.restic().run("prune").stderr()).contains("already locked");
    }
    rig.ok("backup prune REPO");

    var pipe = directory.resolve("pipe");
    ExternalTool.named("mkfifo").run(pipe).expectSuccess();
    // Changing a key takes an exclusive lock, and then waits for the new password. The lock file
    // alone
    // is not enough: restic withdraws it if another appears within 200 ms.
    try (var writer =
            ExternalTool.named("sh")
                .start("-c", "exec 3>$0; echo opened; exec sleep infinity", pipe);
        var _ =
            rig.restic()
                .start("key", "passwd", "--new-password-file", pipe)
                .await(() -> writer.output().contains("opened"))) {
      assertThat(rig.lumeo("backup create v REPO").expectExit(ExitCode.BUSY.code()).stderr())
          .contains("is locked by process");
    }
    rig.ok("backup create v REPO");
    assertThat(rig.ok("backup unlock REPO")).contains("removed 0 locks");
  }

  @Test
  @Nightly
  void aBackupAndAPruneSurviveAKillAtEveryStage() throws IOException {
    var rig = rig(64 * MIB);
    rig.write(0, 40 * MIB, random);
    rig.ok("snapshot create v@monday");
    for (var stage : List.of("keys", "locks", "data", "index", "snapshots")) {
      killAtNewFile(rig, "backup create v@monday REPO --upload-limit 16M", stage);
    }
    assertThat(rig.ok("backup create v@monday REPO")).contains("0 B sent");
    assertThat(size("data")).as("nothing was sent twice").isLessThan(41L * MIB);

    for (long at = 0; at < 40 * MIB; at += MIB) {
      rig.write(at, 4096, random);
    }
    rig.ok("snapshot create v@tuesday");
    rig.ok("backup create v@tuesday REPO");
    rig.ok("backup forget REPO v@monday --yes");
    for (var stage : List.of("locks", "data", "index")) {
      killAtNewFile(rig, "backup prune REPO --upload-limit 16M", stage);
      rig.ok("backup verify REPO");
    }
    rig.ok("backup prune REPO");
    assertThat(size("data")).isLessThan(41L * MIB);
    rig.restic("check --read-data");
    rig.expectBothRestore("tuesday", BackupRig.content(rig.pool, "v"));
  }

  @Test
  void damageIsReportedWithItsBackupsAndRepairedByTheNextOne() throws IOException {
    var rig = rig(4 * MIB);
    rig.write(0, MIB, random);
    rig.ok("snapshot create v@monday");
    rig.ok("backup create v@monday REPO");
    var pack =
        files("data").stream()
            .max(Comparator.comparingLong(file -> file.toFile().length()))
            .orElseThrow();
    rig.write(0, MIB, random);
    rig.ok("snapshot create v@tuesday");
    rig.ok("backup create v@tuesday REPO");
    var bytes = Files.readAllBytes(pack);
    bytes[1000] ^= 1;
    Files.write(pack, bytes);

    assertThat(rig.lumeo("backup verify REPO").expectExit(ExitCode.DAMAGED.code()).stdout())
        .contains(pack.toString(), "affected: v@monday")
        .doesNotContain("v@tuesday");
    assertThat(
            rig.lumeo("backup restore REPO v@monday " + directory.resolve("new"))
                .expectExit(ExitCode.DAMAGED.code())
                .stderr())
        .contains(pack.toString());
    assertThat(rig.ok("volume list --dir " + directory.resolve("new"))).doesNotContain("clone");
    assertThat(
            rig.lumeo("backup restore REPO v@monday --salvage -o json " + directory.resolve("rest"))
                .expectExit(ExitCode.DAMAGED.code())
                .stdout())
        .containsIgnoringWhitespaces("\"lost\":[{\"offset\":0,\"lengthBytes\":524288}]");
    var rest = BackupRig.content(rig.pool, "monday");
    Arrays.fill(rest, 0, 512 << 10, (byte) 0);
    assertThat(BackupRig.content(directory.resolve("rest"), "v")).isEqualTo(rest);

    rig.ok("backup create v@monday REPO");
    rig.ok("backup prune REPO");
    rig.restic("check --read-data");
    rig.ok("backup restore REPO v@monday " + directory.resolve("new"));
    assertThat(BackupRig.content(directory.resolve("new"), "v"))
        .isEqualTo(BackupRig.content(rig.pool, "monday"));
  }

  /// Debian 12's restic has no `--sparse`. The volume is large enough for blobs of 1 MiB.
  @Test
  @Nightly
  void aNewerResticRestoresALargeVolumeSparsely() throws IOException {
    long size = 513L << 30;
    repository = directory.resolve("repository");
    var rig = new BackupRig(directory, repository.toString(), FetchedTools.path("restic"), size);
    rig.write(size - 4, "last".getBytes(UTF_8));
    rig.ok("backup create v REPO");

    rig.restic("check --read-data");
    rig.restic("restore latest --sparse --target " + directory);

    var image = directory.resolve("v.img");
    assertThat(image).hasSize(size);
    assertThat(ExternalTool.named("tail").run("--bytes=4", image).stdout()).isEqualTo("last");
    assertThat(ExternalTool.named("du").run("--block-size=1M", image).stdout())
        .matches("[12]\\s.*\\n");
  }

  private void killAtNewFile(BackupRig rig, String command, String kind) {
    var before = files(kind);
    try (var process = rig.start(command)) {
      await()
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(2))
          .until(
              () -> !before.containsAll(files(kind)) || ProcessHandle.of(process.pid()).isEmpty());
    }
  }

  private int count(String kind) {
    return files(kind).size();
  }

  private long size(String kind) {
    return files(kind).stream().mapToLong(file -> file.toFile().length()).sum();
  }

  /// Unlike a walk, this tolerates files that vanish.
  private List<Path> files(String kind) {
    var entries = repository.resolve(kind).toFile().listFiles();
    return Stream.ofNullable(entries)
        .flatMap(Stream::of)
        .flatMap(entry ->
            entry.isDirectory()
                ? files(kind + "/" + entry.getName()).stream()
                : Stream.of(entry.toPath()))
        .filter(file -> String.valueOf(file.getFileName()).length() == 64)
        .toList();
  }
}
