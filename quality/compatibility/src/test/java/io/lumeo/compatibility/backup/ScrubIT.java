package io.lumeo.compatibility.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.compatibility.lvm.LvmGuest;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.backup.PoolScrubber;
import io.lumeo.copies.backup.ScrubMode;
import io.lumeo.copies.backup.SnapshotUploader;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.copies.restic.ScryptCost;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Damages the disks under a Lumeo pool and an LVM thin pool.
@Tag("copies")
@Tag("pools")
@Tag("service")
class ScrubIT {
  @TempDir Path directory;

  @Test
  void flippedBitIsNeverPassedOnAndIsRepairedWithAndWithoutAServer() throws IOException {
    var rig =
        new BackupRig(
            directory,
            directory.resolve("repository").toString(),
            ExternalTool.find("restic"),
            4 * BackupRig.MIB);
    rig.write(0, BackupRig.MIB, new Random(1));
    rig.ok("backup create v REPO");
    rig.write(64 << 10, 4096, new Random(2));
    var expected = BackupRig.content(rig.pool, "v");
    flipBit(rig);

    var refused = rig.lumeo("snapshot copy v " + directory.resolve("second"));

    assertThat(refused.exit()).isEqualTo(14);
    assertThat(refused.stderr()).contains("cannot read v@", "damaged at bytes 0-4095");
    assertThat(rig.lumeo("pool scrub --repair --dry-run").exit()).isEqualTo(14);
    assertThat(rig.lumeo("doctor").stdout().replaceAll("\\s+", " "))
        .contains("v is damaged at bytes 0-4095", "--repair")
        .containsPattern("/v@\\S+ is damaged at bytes 0-4095");
    assertThat(rig.lumeo("pool list").stdout()).contains("warning");
    assertThat(rig.ok("pool scrub --repair"))
        .contains("v: repaired bytes 0-4095", "verified 1.06 MiB;");

    // The server has no password, so it needs the copy.
    rig.ok("snapshot copy v " + directory.resolve("second"));
    try (var server = LumeoUpProcess.in(rig.pool)) {
      flipBit(rig);
      assertThat(rig.lumeo("volume export v " + directory.resolve("v.raw")).exit()).isNotZero();
      Awaitility.await()
          .atMost(TestTimeouts.HANG)
          .until(() -> rig.lumeo("audit list").stdout().contains("0 damaged"));
      assertThat(rig.ok("pool scrub")).contains("no damage found");
      server.stop();
    }

    Files.delete(PoolFiles.in(rig.pool).checksums());
    assertThat(rig.lumeo("doctor").stdout()).contains("computed for 0% of its data");
    try (var server = LumeoUpProcess.in(rig.pool)) {
      Awaitility.await()
          .atMost(TestTimeouts.HANG)
          .until(() -> !rig.lumeo("doctor").stdout().contains("computed for"));
      server.stop();
    }
    assertThat(BackupRig.content(rig.pool, "v")).isEqualTo(expected);
    assertThat(rig.lumeo("doctor").stdout()).doesNotContain("damaged");
  }

  @Test
  @Nightly
  void findsRotAndReadErrorsOnLvm() throws Exception {
    try (var guest = LvmGuest.boot(directory, 100)) {
      guest.shell(
          """
          lvcreate -q -T -L 32M -c 64K -V 8M -n data vg/pool
          dd if=/dev/urandom of=/dev/vg/data bs=64K count=16 oflag=direct conv=fsync
          lvcreate -q -s -pr -n one vg/data
          """);
      var quiet = ProgressMonitor.none();
      SnapshotCopier.ChangeApplier applier = (_, change) -> guest.apply(change);
      var store =
          ObjectStores.open(
              directory.resolve("repository").toString(),
              _ -> Optional.empty(),
              RateLimiter.unlimited());
      var repository =
          ResticRepository.create(store, "secret", InstantSource.system(), new ScryptCost(2, 2, 1));
      var inventory = guest.system.basicInventory();
      new SnapshotUploader(
              guest.system, inventory, inventory.volume("vg/one").orElseThrow(), repository)
          .upload(new SnapshotUploader.UploadOptions("one", null, null), applier, quiet);
      guest.shell(
          """
          dd if=/dev/urandom of=/dev/mapper/vg-pool_tdata bs=512 seek=1 count=1 oflag=direct
          lvchange -ay -K vg/one # a later activation would restore the table
          set -- $(dmsetup table vg-pool_tdata)
          { echo "0 1280 linear $4 $5"; echo "1280 8 error"; echo "1288 $(($2 - 1288)) linear $4 $(($5 + 1288))"; } | dmsetup load vg-pool_tdata
          dmsetup resume vg-pool_tdata
          """);

      var report =
          new PoolScrubber(
                  guest.system,
                  inventory.pool(guest.uuid("pool")).orElseThrow(),
                  ScrubMode.CHECK,
                  applier,
                  RateLimiter.unlimited(),
                  quiet)
              .run(PoolScrubber.Scope.FULL, _ -> List.of(repository));

      assertThat(report.errors()).isEmpty();
      assertThat(report.coveredBytes()).isEqualTo(BackupRig.MIB);
      assertThat(report.affected())
          .hasSize(2)
          .allSatisfy(volume ->
              assertThat(volume.damaged())
                  .containsExactly(new VolumeRange(512, 512), new VolumeRange(1280 * 512, 4096)));
      assertThatThrownBy(() ->
              guest.apply(new Change.RollBack(guest.uuid("data"), guest.uuid("one"), true, null)))
          .isInstanceOf(StorageException.Damaged.class);
    }
  }

  private static void flipBit(BackupRig rig) throws IOException {
    try (var file = new RandomAccessFile(PoolFiles.in(rig.pool).data().toFile(), "rw")) {
      file.seek(1000);
      int value = file.read();
      file.seek(1000);
      file.write(value ^ 1);
    }
  }
}
