package io.lumeo.compatibility.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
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
    rig.ok("volume create vm 8M --tag production -O quota=6M");
    rig.ok("volume create scratch 8M");
    rig.ok("backup init offsite REPO");
    rig.ok("policy add v* --daily --backup offsite");
    Files.writeString(
        rig.pool.resolve("conf.d/more.yaml"),
        """
        policies: [{id: hooked, volumes: [{name: vm}], schedule: "@weekly", before: [{command: [/bin/echo, 'https://a:hidden@b']}]}]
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
    assertThat(rig.lumeo(command).stderr()).contains("/bin/echo", "a:hidden@b", "--yes");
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
    var command = "backup restore REPO --all --yes --adopt " + recovered;

    var first = rig.lumeo(command);
    assertThat(first.exit()).isNotZero();
    assertThat(first.stdout()).containsPattern("vm +failed");

    rig.ok("volume rename vm other --keep-references --dir " + recovered);
    rig.runPolicy("v --dir " + recovered);
    assertThat(rig.ok(command))
        .containsPattern("v +done +already restored")
        .containsPattern("vm +done +restored")
        .contains("added nothing");
  }

  @Test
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
    assertThat(rig.lumeo("policy run v --dir " + recovered).toString()).contains("rehearsal");
    assertThat(rig.lumeo("backup create v offsite --dir " + recovered).stderr())
        .contains("rehearsal");
    assertThat(rig.lumeo("backup forget offsite v@latest --yes --dir " + recovered).stderr())
        .contains("rehearsal");
    assertThat(rig.backupIds()).isEqualTo(before);
    assertThat(
            PosixFilePermissions.toString(
                Files.getPosixFilePermissions(recovered.resolve("state"))))
        .isEqualTo("rwx------");
    rig.ok("policy adopt v --yes --dir " + recovered);
    rig.runPolicy("v --dir " + recovered);

    rig.runPolicy("v");
    rig.variables.put("LUMEO_DIR", directory.resolve("third").toString());
    assertThat(rig.lumeo("backup restore REPO --all " + directory.resolve("third")).stderr())
        .contains("choose with --from");
    assertThat(rig.lumeo("backup restore REPO v@latest " + directory.resolve("third")).stderr())
        .contains("ambiguous");
  }

  @Test
  void aGrantIsInstalledOnlyAfterItHasBeenShown() {
    rig.ok("volume grant v --user nobody");
    rig.ok("backup create v offsite");

    assertThat(rig.lumeo("backup restore REPO --all " + recovered).stderr())
        .contains("nobody has access to v", "--yes");
    for (var unasked : List.of("--all --volumes-only", "v@latest")) {
      var target = directory.resolve("pool" + unasked.length());
      rig.ok("backup restore REPO %s %s".formatted(unasked, target));
      assertThat(rig.ok("volume list -o json --dir " + target)).doesNotContain("nobody");
    }
  }

  @Test
  void aCopyOfThePoolIsNotTakenForItsSuccessor() {
    var copy = directory.resolve("copy");
    ExternalTool.named("cp").run("-a", rig.pool, copy).expectSuccess();
    rig.ok("backup repository trust offsite --yes --dir " + copy);
    rig.runPolicy("v --dir " + copy);

    assertThat(rig.lumeo("backup restore REPO --all --yes " + recovered).toString())
        .contains("choose with --from");
    assertThat(recovered).doesNotExist();
  }

  @Test
  void aVolumeWithoutSnapshotsRollsBackToARestoredBackup() throws IOException {
    rig.write("scratch", 0, new byte[] {1});
    rig.ok("snapshot create scratch@good");
    rig.ok("backup create scratch@good offsite");
    rig.ok("snapshot delete scratch@good --now --yes");
    rig.write("scratch", 0, new byte[] {2});

    assertThat(rig.ok("backup restore offsite scratch@good"))
        .contains("snapshot rollback", "scratch@good # over");
    rig.ok("snapshot rollback scratch@good --consume --yes");

    assertThat(BackupRig.content(rig.pool, "scratch")[0]).isEqualTo((byte) 1);
  }
}
