package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.copies.backup.BackupDamage;
import io.lumeo.copies.backup.BackupListing;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Slow;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What the commands say about a backup or snapshot that is known to be unreliable.
@Slow // runs qemu-img
class KnownDamageCommandsTest {
  @TempDir Path directory;

  @BeforeEach
  void createVolume() throws IOException {
    Files.writeString(directory.resolve("image.raw"), "data".repeat(1 << 18));
    succeed("pool create --data-size 64M");
    succeed("volume import photos DIR/image.raw");
  }

  @Test
  void backupWithWrongDataFailsEveryCheckUntilItIsForgotten() throws IOException {
    succeed("snapshot create photos@monday");
    succeed("backup create photos@monday DIR/repository");
    var address = directory.resolve("repository").toString();
    try (var store = ObjectStores.open(address, _ -> Optional.empty(), RateLimiter.unlimited())) {
      var repository =
          ResticRepository.open(store, LumeoInProcess.PASSWORD, InstantSource.system());
      BackupDamage.markWrongData(
          repository,
          BackupListing.read(repository).find("photos@monday"),
          List.of(new VolumeRange(0, 512)));
    }

    var damage = "made from damaged data at bytes 0-511";
    assertThat(succeed("backup list DIR/repository")).contains("DAMAGED", damage);
    for (var command :
        List.of(
            "doctor",
            "backup verify DIR/repository",
            "backup restore DIR/repository photos@latest DIR/other")) {
      var outcome = run(command);
      assertThat(outcome.output()).as(command).containsIgnoringWhitespaces(damage);
      assertThat(outcome.exitCode()).as(command).isNotZero();
    }

    succeed("backup forget DIR/repository photos@monday --yes");
    assertThat(run("doctor").output()).doesNotContain("damaged");
  }

  @Test
  void failedFreezeIsReportedUntilTheNextSnapshot() {
    succeed(
        "snapshot create photos@monday --tag %s --tag %s"
            .formatted(VolumeTags.CRASH_CONSISTENT, VolumeTags.FREEZE_FAILED));
    succeed("backup create photos@monday DIR/repository");

    assertThat(run("doctor -o json").output()).contains("snapshot-freeze-failed");
    for (var command :
        List.of(
            "snapshot list",
            "backup list DIR/repository",
            "backup restore DIR/repository photos@monday DIR/other",
            "volume clone photos@monday clone",
            "snapshot rollback photos@monday --yes --no-safety")) {
      assertThat(succeed(command)).as(command).contains("crash-consistent");
    }

    succeed("snapshot create photos@tuesday");
    assertThat(run("doctor -o json").output()).doesNotContain("snapshot-freeze-failed");
  }

  @Test
  void everyListMarksDamagedAndSalvagedData() throws IOException {
    succeed("snapshot create photos@sunday");
    succeed("snapshot create photos@monday");
    assertThat(succeed("volume list") + succeed("snapshot list")).doesNotContain("damaged");
    assertThat(succeed("volume list -o json")).containsIgnoringWhitespaces("\"isDamaged\":false");
    damageFirstPage();
    assertThat(run("pool scrub").exitCode()).isEqualTo(14);
    assertThat(run("snapshot copy photos@monday DIR/copies --salvage").exitCode()).isEqualTo(14);

    for (var list : List.of("volume list", "snapshot list", "volume show photos")) {
      assertThat(succeed(list)).as(list).containsPattern("(?m)[ ,]damaged *$");
      assertThat(succeed(list + " -o json")).containsIgnoringWhitespaces("\"isDamaged\":true");
    }
    assertThat(LumeoInProcess.run("snapshot list --dir DIR/copies", directory).output())
        .contains("salvaged,damaged");
    succeed("snapshot delete photos@sunday");
    assertThat(succeed("trash list")).contains("snapshot (damaged)");
  }

  @Test
  void volumeFromSalvagedBackupIsMarkedAndItsLostRangesAreListed() throws IOException {
    succeed("snapshot create photos@monday");
    damageFirstPage();
    assertThat(run("backup create photos@monday DIR/repository --salvage").exitCode())
        .isEqualTo(14);

    var restored = run("backup restore DIR/repository photos@latest --salvage --to rest");

    assertThat(restored.exitCode()).as(restored.output()).isEqualTo(14);
    assertThat(restored.output()).contains("4 KiB lost in 1 range", "0-4095 (4 KiB)");
    assertThat(succeed("volume list")).containsPattern("(?m)^rest .* salvaged,damaged");
    succeed("volume set rest --remove-tag " + VolumeTags.SALVAGED);
    assertThat(succeed("volume list")).doesNotContain("salvaged,damaged");
  }

  @Test
  void salvageMarkFollowsTheDataOfAVolume() {
    succeed("snapshot create photos@intact");
    succeed("volume set photos --add-tag " + VolumeTags.SALVAGED);
    succeed("snapshot create photos@holey");
    succeed("backup create photos@holey DIR/repository");
    assertThat(run("backup restore DIR/repository photos@holey DIR/other").output())
        .contains("was salvaged", "--salvage");

    succeed("snapshot rollback photos@intact --yes --no-safety");
    assertThat(succeed("volume list")).doesNotContain("salvaged,damaged");
    succeed("snapshot rollback photos@holey --yes --no-safety");
    assertThat(succeed("volume list")).contains("salvaged,damaged");
  }

  @Test
  void copyOfPoolTakesOverItsOriginalsDestinationsOnlyAfterConfirmation() throws IOException {
    succeed("backup create photos DIR/repository");
    succeed("snapshot copy photos DIR/copies");
    succeed("backup repository trust DIR/repository");
    ExternalTool.named("cp")
        .run("-a", directory.resolve("pool"), directory.resolve("twin"))
        .expectSuccess();

    for (var write :
        List.of("backup create photos DIR/repository", "snapshot copy photos DIR/copies")) {
      var trust = "backup repository trust " + write.substring(write.indexOf("DIR"));
      assertThat(inTwin(trust).output()).contains("--yes");
      assertThat(inTwin(write).output()).contains("this is a copy");
      assertThat(inTwin(trust + " --yes").exitCode()).isZero();
      assertThat(inTwin(write).exitCode()).isZero();
      assertThat(inTwin(trust).exitCode()).isZero();
    }
  }

  private LumeoProcess.Outcome inTwin(String command) {
    return LumeoInProcess.run(command + " --dir DIR/twin", directory);
  }

  private void damageFirstPage() throws IOException {
    try (var data = new RandomAccessFile(directory.resolve("pool/pool.data").toFile(), "rw")) {
      data.writeBytes("rotten");
    }
  }

  private LumeoProcess.Outcome run(String command) {
    return LumeoInProcess.run(command + " --dir DIR/pool", directory);
  }

  private String succeed(String command) {
    var outcome = run(command);
    assertThat(outcome.exitCode()).as("%s: %s", command, outcome.output()).isZero();
    return outcome.output();
  }
}
