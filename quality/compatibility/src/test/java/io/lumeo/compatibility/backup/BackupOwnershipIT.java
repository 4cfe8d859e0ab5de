package io.lumeo.compatibility.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.compatibility.FirstBatch;
import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Copies and moves a pool, and swaps its backup disk, with the commands of a user.
@FirstBatch
@Tag("copies")
@Tag("agent")
@Tag("service")
class BackupOwnershipIT {
  @TempDir Path directory;
  private BackupRig rig;
  private Path disk;

  @BeforeEach
  void create() throws IOException {
    disk = Files.createDirectory(directory.resolve("usb"));
    rig =
        new BackupRig(
            directory,
            disk.resolve("repository").toString(),
            ExternalTool.find("restic"),
            4 * BackupRig.MIB);
    rig.write(0, 4096, new Random(1));
  }

  /// Compare backrest#247 and harvester#2621.
  @Test
  void aCopyOfThePoolDeletesNoneOfTheOriginalsBackups() throws IOException {
    addPolicy();
    rig.runPolicy("p");
    var original = rig.backupIds();
    var copy = directory.resolve("copy");
    ExternalTool.named("cp").run("-a", rig.pool, copy).expectSuccess();

    assertThatThrownBy(() -> rig.runPolicy("p --dir " + copy))
        .hasMessageContaining("this is a copy")
        .hasMessageContaining("trust %s --dir %s", disk.resolve("repository"), copy);
    for (var write : List.of("backup create v usb", "backup forget usb v@latest --yes")) {
      var refused = rig.lumeo(write + " --dir " + copy);
      assertThat(refused.exit()).as("%s", refused).isNotZero();
      assertThat(refused.toString()).contains("this is a copy");
    }
    assertThat(rig.backupIds()).isEqualTo(original);

    rig.ok("backup repository trust usb --yes --dir " + copy);
    rig.runPolicy("p --dir " + copy);
    assertThat(rig.runPolicy("p --dir " + copy).stderr()).contains("lumeo policy adopt p");

    assertThat(rig.backupIds()).hasSize(2).containsAll(original);
    assertThat(rig.lumeo("doctor").stdout().replaceAll("\\s+", " ")).contains("a second writer");
    assertThat(rig.lumeo("backup restore usb v@latest --dry-run").stderr())
        .contains("using backup " + original.getFirst());

    assertThat(rig.lumeo("backup unlock usb --all").stderr()).contains("--yes");
    assertThat(rig.lumeo("policy adopt p --dir " + copy).stderr()).contains("--yes");
    rig.ok("policy adopt p --yes --dir " + copy);
    rig.runPolicy("p --dir " + copy);
    assertThat(rig.backupIds()).hasSize(1).doesNotContainAnyElementsOf(original);
    assertThat(rig.isBackedUp()).isFalse();
  }

  @Test
  void aCopyOfThePoolSendsNothingToTheOriginalsTargetUntilItIsTrusted() {
    var target = disk.resolve("pool");
    rig.ok("snapshot copy v " + target);
    var copy = directory.resolve("copy");
    ExternalTool.named("cp").run("-a", rig.pool, copy).expectSuccess();
    var command = "snapshot copy v %s --dir %s".formatted(target, copy);
    var trust = "backup repository trust %s --dir %s".formatted(target, copy);

    assertThat(rig.lumeo(command).stderr()).contains("this is a copy", trust);
    assertThat(rig.ok("snapshot list -o csv --dir " + target).lines()).hasSize(2);

    rig.ok(trust + " --yes");
    rig.ok(command);
  }

  @Test
  void aMovedPoolKeepsItsBackupsAndItsPassword() throws IOException {
    addPolicy();
    rig.runPolicy("p");
    rig.variables.put("LUMEO_DIR", Files.move(rig.pool, directory.resolve("moved")).toString());

    assertThat(rig.runPolicy("p").stdout()).contains("incremental from");
    assertThat(rig.backupIds()).hasSize(1);
  }

  @Test
  void aPolicyWithoutItsRepositoryFails() throws IOException {
    addPolicy();
    unmount();

    assertThat(rig.lumeo("policy run p").exit()).isNotZero();
    assertThat(rig.lumeo("doctor").stdout().replaceAll("\\s+", " "))
        .contains("is missing", "Backups of policy p on /", " to usb are failing", "policy show p");
    assertThat(rig.lumeo("backup create v ubs").stderr()).contains("no repository is named 'ubs'");
    assertThat(rig.lumeo("backup repository remove usb").stderr())
        .contains("used by the policies p");
    rig.ok("policy set p --stop-backup usb");
    rig.ok("backup repository remove usb");
    assertThat(disk).isEmptyDirectory();
  }

  @Test
  void aMissingOrDifferentDestinationIsNoticed() throws IOException {
    rig.ok("backup create v REPO");
    rig.ok("snapshot copy v " + disk.resolve("pool"));
    assertThat(rig.isBackedUp()).isTrue();
    unmount();

    assertThat(rig.lumeo("backup create v REPO").stderr()).contains("is missing");
    assertThat(rig.lumeo("snapshot copy v " + disk.resolve("pool")).stderr())
        .contains("is missing");
    assertThat(disk).isEmptyDirectory();
    assertThat(rig.isBackedUp()).isFalse();

    rig.restic("init");
    assertThat(rig.lumeo("backup create v REPO").stderr()).contains("is not the repository");
    rig.ok("backup repository trust REPO");
    rig.ok("backup create v REPO");
    assertThat(rig.isBackedUp()).isTrue();
    rig.ok("backup forget REPO v@latest --yes");
    assertThat(rig.isBackedUp()).isFalse();
  }

  @Test
  void repeatedTransfersOfAVolumeKeepOneSnapshotForEachDestination() {
    rig.ok("snapshot create v@mine");
    rig.ok("backup create v@mine REPO");
    for (int night = 0; night < 3; night++) {
      assertThat(rig.ok("backup create v REPO")).contains("incremental from");
      rig.ok("snapshot copy v " + disk.resolve("pool"));
    }

    assertThat(rig.ok("snapshot list v -o csv").lines().skip(1))
        .hasSize(3)
        .anyMatch(line -> line.contains("mine"));
    assertThat(rig.backupIds()).hasSize(4);
  }

  private void addPolicy() throws IOException {
    rig.ok("backup init usb REPO");
    rig.variables.remove("RESTIC_PASSWORD");
    Files.writeString(
        rig.pool.resolve("conf.d/p.yaml"),
        """
        policies:
          - id: p
            volumes: [{name: v}]
            schedule: "@daily"
            backups: [{name: usb, retention: {last: 1, minKeep: 1, daily: 0, weekly: 0, monthly: 0}}]
        """);
  }

  private void unmount() throws IOException {
    Files.move(disk, directory.resolve("unmounted"));
    Files.createDirectory(disk);
  }
}
