package io.lumeo.compatibility.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.WriteZeroesMode;
import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.MetadataFileCorruptor;
import io.lumeo.testing.rig.SmallTmpfs;
import io.lumeo.testing.rig.TestMountCleaner;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Damage that Lumeo has seen stays known until it is repaired or accepted. The errors are real:
/// QEMU's `blkdebug` driver serves `pool.data` through FUSE.
@Tag("copies")
@Tag("thin")
@Tag("pools")
@Tag("service")
class FailingDiskIT {
  private static final int MIB = BackupRig.MIB;
  private static final int BLOCK = 64 << 10;
  private static final int DAMAGED = 14;
  private static final String BAD_SECTOR = "event=read_aio,iotype=read,sector=" + MIB / 512;
  private static final String BAD_PAGE = "1048576-1052671";

  @TempDir Path directory;
  private BackupRig rig;
  private byte[] content;

  @BeforeEach
  void fillVolume() throws IOException {
    rig =
        new BackupRig(
            directory,
            directory.resolve("repository").toString(),
            ExternalTool.find("restic"),
            8 * MIB);
    rig.write(0, 4 * MIB, new Random(1));
    content = BackupRig.content(rig.pool, "v");
  }

  @Test
  void aScrubFindsABadSectorWithoutABackupAndItStaysKnownUntilItIsCleared() throws IOException {
    try (var _ = failing(BAD_SECTOR)) {
      assertThat(damaged("pool scrub")).contains("v: damaged at bytes " + BAD_PAGE);
    }

    assertThat(rig.lumeo("pool list").stdout()).contains("warning");
    assertThat(rig.lumeo("doctor").stdout())
        .contains("0 write and 0 flush errors", BAD_PAGE, "pool move");
    rig.ok("pool clear-errors");
    assertThat(rig.lumeo("doctor").stdout()).doesNotContain("errors", "damaged");
  }

  @Test
  void aFailedWriteBackIsBlamedOnTheDiskAndThePoolCanLeaveIt() throws IOException {
    var moved = directory.resolve("moved");
    try (var _ = failing("event=write_aio,iotype=flush")) {
      assertThatThrownBy(() -> rig.write(5 * MIB, BLOCK, new Random(2)))
          .isInstanceOf(IOException.class);
    }

    assertThat(rig.lumeo("doctor").stdout()).containsPattern("[1-9] flush errors");
    assertThat(rig.lumeo("pool move " + moved).expectSuccess().stderr())
        .contains("--clear-needs-check");
    assertThat(Arrays.mismatch(BackupRig.content(moved, "v"), content)).isEqualTo(-1);
  }

  @Test
  void aSalvageLosesOnlyTheBadPageAndIsNeverABase() throws IOException {
    var copies = directory.resolve("copies");
    rig.ok("snapshot create v@s");
    try (var _ = failing(BAD_SECTOR)) {
      for (var command : List.of("backup create v@s REPO", "snapshot copy v@s " + copies)) {
        assertThat(rig.lumeo(command).stderr())
            .contains("--salvage", "cannot read v@s", "bytes " + MIB);
        assertThat(damaged(command + " --salvage")).contains(BAD_PAGE);
      }
    }

    assertThat(rig.lumeo("backup list REPO").stdout()).contains("salvaged from a damaged snapshot");
    var salvaged = content.clone();
    Arrays.fill(salvaged, MIB, MIB + 4096, (byte) 0);
    assertThat(damaged("backup verify REPO")).contains("was salvaged");
    var restored = directory.resolve("restored");
    for (var name : List.of("v@latest", "v@s-salvaged", "--all")) {
      var refused = rig.lumeo("backup restore REPO %s %s --yes".formatted(name, restored));
      assertThat(refused.exit()).as("%s", refused).isEqualTo(14);
      assertThat(refused.stdout() + refused.stderr()).contains("was salvaged");
    }
    assertThat(rig.lumeo("backup restore REPO v@s-salvaged " + restored).stderr())
        .containsOnlyOnce("was salvaged");
    damaged("backup restore REPO v@latest --salvage " + restored);
    assertThat(Arrays.mismatch(BackupRig.content(restored, "v"), salvaged)).isEqualTo(-1);
    assertThat(rig.lumeo("snapshot list --dir " + restored).stdout())
        .containsPattern("s-salvaged .*salvaged");
    assertThat(rig.lumeo("snapshot restore %s:v@latest --to again".formatted(copies)).stderr())
        .contains("was salvaged");
    assertThat(Arrays.mismatch(BackupRig.content(copies, "s-salvaged"), salvaged)).isEqualTo(-1);
    assertThat(rig.isBackedUp()).isFalse();

    rig.ok("pool scrub --repair --repository REPO");
    rig.ok("backup create v@s REPO");
    rig.expectBothRestore("s", content);
  }

  @Test
  void aMoveTakesUnreadableBlocksFromTheBackupAndKeepsItsIdentity() throws IOException {
    rig.ok("backup init offsite REPO");
    rig.ok("policy add v --daily --backup offsite");
    rig.runPolicy("v");
    var moved = directory.resolve("moved");

    try (var _ = failing(BAD_SECTOR)) {
      assertThat(rig.lumeo("pool move --dry-run " + moved).stdout()).contains("would move");
      assertThat(moved).doesNotExist();
      assertThat(rig.ok("pool move " + moved)).contains("v: repaired bytes " + BAD_PAGE);
    }

    assertThat(rig.lumeo("volume list").stderr()).contains("has moved to " + moved);
    rig.ok("pool move " + moved);
    ExternalTool.named("rm").run("-r", rig.pool).expectSuccess();
    rig.variables.put("LUMEO_DIR", moved.toString());
    assertThat(Arrays.mismatch(BackupRig.content(moved, "v"), content)).isEqualTo(-1);
    var next = rig.runPolicy("v");
    assertThat(next.stdout()).contains("incremental from");
    assertThat(next.stderr()).doesNotContain("adopt");
    assertThat(rig.ok("audit list")).contains("pool.move");
    rig.ok("audit verify");
  }

  @Test
  void whatAMoveCannotReadStaysDamagedUntilItIsAccepted() throws IOException {
    var moved = directory.resolve("moved");
    try (var _ = failing(BAD_SECTOR)) {
      assertThat(damaged("pool move " + moved)).contains("v: damaged at bytes " + BAD_PAGE);
    }
    rig.variables.put("LUMEO_DIR", moved.toString());

    rig.ok("pool clear-errors");
    assertThat(rig.lumeo("doctor").stdout()).contains(BAD_PAGE);
    assertThat(rig.lumeo("backup create v REPO").exit()).isNotZero();
    rig.ok("pool scrub --accept --yes");
    rig.ok("backup create v REPO");
  }

  @Test
  void lostMappingsAreRefilledFromTheBackupButNoLaterChangeIsOverwritten() throws IOException {
    rig.ok("backup create v REPO");
    loseMappings();
    try (var pool = ThinVolumeManager.open(PoolFiles.in(rig.pool), null);
        var device = pool.open("v")) {
      device.writeZeroes(512, 512, WriteZeroesMode.MAY_PUNCH);
    }
    rig.discard(BLOCK, BLOCK);
    Arrays.fill(content, 0, 2 * BLOCK, (byte) 0);

    damaged("backup create v REPO");
    damaged("pool scrub");
    assertThat(damaged("pool scrub --repair"))
        .contains("v: repaired bytes 131072-", "v: damaged at bytes 0-65535\n");

    assertThat(Arrays.mismatch(BackupRig.content(rig.pool, "v"), content)).isEqualTo(-1);
  }

  @Test
  void theBackupAfterARefillHasNoHole() throws IOException {
    rig.ok("backup create v REPO");
    loseMappings();

    rig.ok("pool scrub --repair");

    assertThat(rig.ok("pool scrub")).contains("no damage found");
    rig.ok("snapshot create v@after");
    rig.ok("backup create v@after REPO");
    rig.expectBothRestore("after", content);
  }

  @Test
  void aServedPoolIsRefilledToo() throws IOException {
    rig.ok("backup create v REPO");
    loseMappings();
    try (var server = LumeoUpProcess.in(rig.pool)) {
      damaged("backup create v REPO");
      rig.ok("pool scrub --repair");
      rig.ok("snapshot create v@after");
      rig.ok("backup create v@after REPO");
      server.stop();
    }

    rig.expectBothRestore("after", content);
  }

  @Test
  void aServedPoolIsSalvagedMovedAndRepaired() throws IOException {
    rig.ok("backup create v REPO");
    var moved = directory.resolve("moved");
    try (var _ = failing(BAD_SECTOR);
        var server = LumeoUpProcess.in(rig.pool)) {
      var refused =
          rig.lumeo("snapshot copy v %s --dir %s".formatted(directory.resolve("copies"), rig.pool));
      assertThat(refused.exit()).isEqualTo(14);
      assertThat(refused.stderr())
          .contains("bytes " + MIB, "pool scrub --dir " + rig.pool)
          .doesNotContain("NBD");
      assertThat(damaged("snapshot copy v --salvage " + directory.resolve("copies")))
          .contains(BAD_PAGE);
      assertThat(rig.lumeo("doctor").stdout()).contains("flush errors", "v is damaged");

      assertThat(rig.ok("pool move " + moved)).contains("v: repaired bytes " + BAD_PAGE);

      assertThat(rig.lumeo("doctor --dir " + moved).stdout()).doesNotContain("errors", "damaged");
      server.stop();
    }
    assertThat(Arrays.mismatch(BackupRig.content(moved, "v"), content)).isEqualTo(-1);
  }

  @Test
  void aRestoredPoolIsRepairedFromTheRepositoryThatItCameFrom() throws IOException {
    rig.ok("backup create v REPO");
    var restored = directory.resolve("restored");
    rig.ok("backup restore REPO v@latest " + restored);
    try (var data = FileChannel.open(restored.resolve("pool.data"), StandardOpenOption.WRITE)) {
      data.write(ByteBuffer.wrap(new byte[6]), 200_000);
    }

    assertThat(rig.ok("pool scrub --repair --dir " + restored)).contains("v: repaired");
    assertThat(Arrays.mismatch(BackupRig.content(restored, "v"), content)).isEqualTo(-1);
  }

  @Test
  void aRefillWithOlderDataDoesNotCountAsARepair() throws IOException {
    rig.ok("backup create v REPO");
    rig.write(0, BLOCK, new Random(2));
    loseMappings();

    var scrub = rig.lumeo("pool scrub --repair");

    assertThat(scrub.exit()).isEqualTo(DAMAGED);
    assertThat(scrub.stderr()).contains("may have lost later writes");
    assertThat(Arrays.mismatch(BackupRig.content(rig.pool, "v"), content)).isEqualTo(-1);
  }

  @Test
  void theDoctorReportsRepositoriesThatWouldNotHelp() throws IOException {
    try (var disk = SmallTmpfs.mount(directory.resolve("small"), 32)) {
      rig.ok("backup init small " + disk.directory().resolve("repository"));
      var link = directory.resolve("link");
      rig.ok("backup init inside " + link);
      rig.ok("policy add v --daily --backup inside");
      Files.createSymbolicLink(link, Files.move(link, rig.pool.resolve("backups")));
      assertThat(rig.lumeo("policy run v").stdout()).contains("would be lost with the pool");

      assertThat(rig.lumeo("doctor -o json").toString())
          .contains("backup-inside-pool", "backup-disk-full");
      assertThat(rig.lumeo("doctor").stdout()).contains("in the pool's directory");
    }
  }

  /// OpenZFS issues 5528 and 6613: damage in an old snapshot keeps a disk from being replaced.
  @Test
  void damageInAnOldSnapshotMovesAlongAndEndsWithIt() throws IOException {
    rig.ok("snapshot create v@old");
    rig.write(MIB, BLOCK, new Random(2));
    var moved = directory.resolve("moved");
    try (var _ = failing(BAD_SECTOR)) {
      assertThat(damaged("pool move " + moved))
          .contains("v@old: damaged")
          .doesNotContain("v: damaged");
    }

    rig.ok("snapshot delete v@old --now --yes --dir " + moved);

    assertThat(rig.ok("pool scrub --dir " + moved)).contains("no damage found");
  }

  /// OpenZFS issue 9768: a pool does not use the space of its new disk.
  @Test
  void aPoolLeavesAFullDiskAndUsesTheSpaceOfTheNewOne() throws IOException {
    try (var disk = SmallTmpfs.mount(directory.resolve("small"), 32)) {
      var small = disk.directory().resolve("pool");
      rig.ok("policy add v --daily");
      rig.ok("pool move " + small);
      ExternalTool.named("rm").run("-r", rig.pool).expectSuccess();
      disk.fill();

      rig.ok("pool move %s --dir %s".formatted(rig.pool, small));

      assertThat(small.resolve("pool.meta")).doesNotExist();
      assertThat(rig.lumeo("pool move " + disk.directory().resolve("again")).stderr())
          .contains("larger disk");
    }
    rig.ok("volume resize v 64M");
    rig.write(0, 48 * MIB, new Random(2));
  }

  @Test
  void aPoolLeavesADiskThatHasBecomeReadOnly() throws IOException {
    var moved = directory.resolve("moved");
    rig.ok("policy add v --daily");
    ExternalTool.named("mount").run("-o", "bind,ro", rig.pool, rig.pool).expectSuccess();
    try {
      assertThat(rig.lumeo("pool move " + moved).stderr()).contains("cannot be marked", "--yes");
      assertThat(moved).doesNotExist();
      assertThat(rig.lumeo("pool move --yes " + moved).expectSuccess().stderr())
          .contains("never use it again");
      rig.ok("pool move " + moved); // as after an interruption

    } finally {
      TestMountCleaner.unmount(rig.pool);
    }

    assertThat(Arrays.mismatch(BackupRig.content(moved, "v"), content)).isEqualTo(-1);
  }

  @Test
  void anotherUserCannotRedirectAMove() throws IOException {
    var victim = Files.createDirectory(directory.resolve("victim"));
    var link = Files.createSymbolicLink(directory.resolve("link"), victim);
    ExternalTool.named("chown").run("-h", "nobody", link).expectSuccess();

    assertThat(rig.lumeo("pool move " + link).stderr()).contains("link", "nobody");
    assertThat(victim).isEmptyDirectory();
  }

  private void loseMappings() throws IOException {
    new MetadataFileCorruptor(rig.pool.resolve("pool.meta")).damageFirstLeaf();
    assertThat(rig.lumeo("pool repair --yes").stdout()).contains("losses in");
  }

  private String damaged(String command) {
    var result = rig.lumeo(command);
    assertThat(result.exit()).as("%s", result).isEqualTo(DAMAGED);
    return result.stdout();
  }

  private Closeable failing(String rule) throws IOException {
    var data = rig.pool.resolve("pool.data");
    var disk = Files.move(data, directory.resolve("disk"));
    Files.createFile(data);
    var daemon =
        ExternalTool.named("qemu-storage-daemon")
            .start(
                "--blockdev",
                "raw,node-name=disk,file.driver=blkdebug,file.image.driver=file,file.image.locking=off,file.image.filename=%s,%s"
                    .formatted(disk, rule.replaceAll("^|,", "$0file.inject-error.0.")),
                "--export",
                "fuse,id=disk,node-name=disk,writable=on,mountpoint=" + data);
    Awaitility.await().until(() -> Files.size(data) > 0);
    return () -> {
      try (daemon) {
        ExternalTool.named("umount").run("--lazy", data).expectSuccess();
      }
      Files.move(disk, data, StandardCopyOption.REPLACE_EXISTING);
    };
  }
}
