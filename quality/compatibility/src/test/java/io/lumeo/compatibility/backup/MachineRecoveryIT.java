package io.lumeo.compatibility.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Recovers a pool with its configuration from the repository's address and password.
/// `MachineLifeIT` adds mounts and the packaged server.
@Tag("copies")
@Tag("configuration")
@Tag("service")
class MachineRecoveryIT {
  @TempDir Path directory;
  private BackupRig rig;
  private Path recovered;

  @BeforeEach
  void backUp() throws IOException {
    rig =
        new BackupRig(
            directory,
            directory.resolve("repository").toString(),
            ExternalTool.find("restic"),
            8 * BackupRig.MIB);
    recovered = directory.resolve("recovered");
    rig.write(0, 4 * BackupRig.MIB, new Random(1));
    rig.ok("volume create vm 8M --tag production --quota 6M");
    rig.ok("volume create scratch 8M");
    rig.ok("backup repository add offsite REPO");
    rig.ok("policy add v* --daily --backup offsite");
    Files.writeString(
        rig.pool.resolve("conf.d/more.yaml"),
        """
        policies: [{id: hooked, volumes: [{name: vm}], schedule: "@weekly", before: [{command: [/bin/echo, checkpoint]}]}]
        channels: [{name: chat, kind: webhook, urlFile: /nonexistent/chat-url}]
        """);
    rig.runPolicy("v");
  }

  /// Compare restic#2360 and backintime#359.
  @Test
  void oneCommandRestoresEverythingAndTheBackupsContinue() throws IOException {
    var expected = BackupRig.content(rig.pool, "v");
    var before = rig.backupIds();
    ExternalTool.named("rm").run("-r", rig.pool).expectSuccess();
    var moved = Files.move(Path.of(rig.repository), directory.resolve("other-mount-point"));
    var command = "backup restore %s --all %s".formatted(moved, recovered);

    assertThat(rig.lumeo(command + " --dry-run").stdout())
        .contains("would restore", "policies: hooked");
    assertThat(rig.lumeo(command).stderr()).contains("/bin/echo", "--yes");
    assertThat(recovered).doesNotExist();
    var result = rig.lumeo(command + " --yes --adopt").expectSuccess();

    assertThat(result.stdout()).contains("/nonexistent/chat-url");
    assertThat(result.stderr()).contains("has no backup of them: scratch");
    assertThat(BackupRig.content(recovered, "v")).isEqualTo(expected);
    rig.variables.put("LUMEO_DIR", recovered.toString());
    rig.variables.remove("RESTIC_PASSWORD");
    assertThat(rig.ok("volume show vm -o json"))
        .contains("production", String.valueOf(6 * BackupRig.MIB));
    assertThat(rig.isBackedUp()).isTrue();
    var next = rig.runPolicy("v");
    assertThat(next.stdout()).contains("KiB sent").doesNotContain("MiB sent");
    assertThat(next.stderr()).doesNotContain("adopt");
    assertThat(rig.lumeo("backup forget offsite v@latest --dry-run").stdout())
        .contains("v@")
        .doesNotContain(before);
  }

  /// Compare harvester#9357: a name does not identify a volume.
  @Test
  void aRecoveryResumesAndReplacesNothing() {
    rig.ok("pool create --data-size 1G --dir " + recovered);
    rig.ok("volume create vm 4M --dir " + recovered);
    var command = "backup restore REPO --all --yes " + recovered;

    var first = rig.lumeo(command);
    assertThat(first.exit()).isNotZero();
    assertThat(first.stdout()).containsPattern("vm +failed");

    rig.ok("volume rename vm other --dir " + recovered);
    rig.runPolicy("v --dir " + recovered);
    assertThat(rig.ok(command))
        .containsPattern("v +done +already restored")
        .containsPattern("vm +done +restored")
        .contains("added nothing");
  }

  @Test
  @Nightly
  void aRehearsalOfAnEarlierStateHarmsNothing() throws IOException {
    var earlier = BackupRig.content(rig.pool, "v");
    var time = Instant.now();
    rig.write(0, 4096, new Random(2));
    rig.ok("volume delete vm --yes");
    rig.ok("backup create v offsite");
    var before = rig.backupIds();

    assertThat(rig.lumeo("backup restore REPO --all --dry-run " + recovered).stderr())
        .contains("had been deleted: vm");
    assertThat(rig.ok("backup restore REPO --all --yes --at %s %s".formatted(time, recovered)))
        .containsPattern("vm +done");
    assertThat(BackupRig.content(recovered, "v")).isEqualTo(earlier);
    rig.runPolicy("v --dir " + recovered);
    assertThat(rig.backupIds()).containsAll(before);

    rig.runPolicy("v");
    rig.variables.put("LUMEO_DIR", directory.resolve("third").toString());
    assertThat(rig.lumeo("backup restore REPO --all " + directory.resolve("third")).stderr())
        .contains("choose with --from");
    assertThat(rig.lumeo("backup restore REPO v@latest " + directory.resolve("third")).stderr())
        .contains("ambiguous");
  }
}
