package io.lumeo.compatibility.lvm;

import static io.lumeo.compatibility.lvm.LvmGuest.MIB;
import static io.lumeo.compatibility.lvm.LvmGuest.none;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome.Result;
import io.lumeo.storage.property.DiscardPolicy;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests creating, filling, extending, trimming and restoring pools and volume groups on real LVM.
@Tag("lvm")
class LvmPoolsIT {
  @TempDir Path directory;

  @Test
  void poolsAreCreatedFilledExtendedAndTrimmed() throws IOException {
    try (var guest = LvmGuest.boot(directory, 600, 400, 300)) {
      var devices =
          new Change.AddDevices(guest.group(), List.of(guest.rig.disk(1), guest.rig.disk(2)));
      guest.shell("mkfs.ext4 -q %s", guest.rig.disk(2));
      assertThatThrownBy(() -> guest.apply(devices))
          .isInstanceOf(Refused.class)
          .hasMessageContaining(guest.rig.disk(2) + " contains a signature: ext4");
      guest.shell(
          """
          wipefs -q -a %s
          mkdir -p /run/lvm-system/profile
          echo 'activation { thin_pool_autoextend_percent=10 }' >/run/lvm-system/profile/own.profile
          """,
          guest.rig.disk(2));
      guest.apply(devices);
      guest.apply(
          new Change.CreateThinPool(
              guest.group(),
              "pool",
              100 * MIB,
              4 * MIB,
              64L << 10,
              List.of(guest.rig.disk(0)),
              List.of(guest.rig.disk(1)),
              "own",
              none()));
      assertThat(guest.output("lvs --noheadings -a -o devices vg/pool_tmeta"))
          .startsWith(guest.rig.disk(1));
      assertThat(guest.output("lvs --noheadings -o lv_tags,lv_profile vg/pool"))
          .contains("lumeo.managed")
          .endsWith(" own");
      guest.apply(new Change.CreateVolume(guest.uuid("pool"), "data", 201 * MIB, none()));
      assertThat(guest.mib("data")).isEqualTo(204);
      guest.mountNew("ext4", "data");

      guest.shell("lvchange --errorwhenfull y vg/pool");
      var full = guest.byHand("dd if=/dev/urandom of=/mnt/data/much bs=1M count=150 conv=fsync");
      assertThat(full.stderr()).containsAnyOf("Input/output error", "No space left on device");
      expectOutOfSpace(guest);
      guest.apply(new Change.ExtendPoolData(guest.uuid("pool"), 300 * MIB));
      assertThat(guest.mib("pool")).isEqualTo(300);
      guest.shell(
          "umount /mnt/data; e2fsck -fy /dev/vg/data || true; mount /dev/vg/data /mnt/data");

      guest.shell("lvcreate -q -V 304M -T vg/pool -n files");
      guest.mountNew("xfs", "files");
      guest.startWriting("data");
      guest.startWriting("files");
      long blocks = guest.metadataBlocks("pool");
      var extended = guest.apply(new Change.ExtendPoolMetadata(guest.uuid("pool"), 16 * MIB));
      assertThat(guest.mib("pool_tmeta")).isEqualTo(16);
      assertThat(guest.mib("lvol0_pmspare")).isEqualTo(16);
      // The index of 3,072 more blocks, as the plan predicted; the writers use a few more.
      assertThat(guest.metadataBlocks("pool") - blocks).isBetween(100L, 1000L);
      assertThat(extended.result()).isEqualTo(Result.DONE);
      fullPoolResumesAfterExtension(guest);

      guest.shell("rm -f /mnt/data/much /mnt/files/much; sync");
      for (var name : List.of("data", "files")) {
        long before = used(guest);
        var trimmed = guest.apply(new Change.Trim(guest.uuid(name)));
        assertThat(trimmed.effects()).anyMatch(line -> line.contains("trimmed"));
        assertThat(used(guest)).as(name).isLessThan(before - 9);
      }
      guest.apply(
          Change.SetProperties.of(
              guest.uuid("pool"), PropertyTable.DISCARD, DiscardPolicy.NOPASSDOWN));
      guest.expectWritten("data", "files");
      var ignore =
          Change.SetProperties.of(guest.uuid("pool"), PropertyTable.DISCARD, DiscardPolicy.IGNORE);
      assertThatThrownBy(() -> guest.apply(ignore)).isInstanceOf(Refused.class);
      guest.shell("umount /mnt/data /mnt/files; vgchange -q -an vg");
      assertThat(guest.apply(ignore).result()).isEqualTo(Result.DONE);
      assertThat(guest.output("lvs --noheadings -o discards vg/pool")).isEqualTo("ignore");
      expectBackups(guest);
    }
  }

  private static void expectOutOfSpace(LvmGuest guest) throws StorageException {
    assertThat(guest.system.inventory().pool(guest.uuid("pool")).orElseThrow().health().state())
        .isEqualTo(HealthStatus.State.OUT_OF_SPACE);
  }

  /// Writes to a full pool in queue mode block without error until the pool is extended.
  private static void fullPoolResumesAfterExtension(LvmGuest guest) throws StorageException {
    guest.shell(
        """
        lvchange --errorwhenfull n vg/pool
        echo 0 >/sys/module/dm_thin_pool/parameters/no_space_timeout
        (
          dd if=/dev/urandom of=/mnt/files/much bs=1M count=200 conv=fsync 2>/run/dd
          echo $? >/run/dd-exit
        ) &
        until dmsetup status --noflush vg-pool-tpool | grep out_of_data; do sleep 0.2; done
        """);
    expectOutOfSpace(guest);
    guest.apply(new Change.ExtendPoolData(guest.uuid("pool"), 500 * MIB));
    guest.shell(
        """
        until [ -s /run/dd-exit ]; do sleep 0.2; done
        cat /run/dd
        test "$(cat /run/dd-exit)" = 0
        """);
  }

  /// Expects one backup per metadata change, each readable by LVM.
  private void expectBackups(LvmGuest guest) throws IOException {
    assertThat(guest.backups())
        .extracting(name -> name.split("\\.", -1)[2])
        .containsExactly(
            "add-devices",
            "create-thin-pool",
            "create-volume",
            "extend-pool-data",
            "extend-pool-metadata",
            "extend-pool-data",
            "set-properties",
            "set-properties");
    var lvm = ExternalTool.named("lvm");
    for (var name : guest.backups()) {
      var file = directory.resolve("vgcfg").resolve(name);
      assertThat(lvm.run("vgcfgrestore", "--list", "-f", file, "vg").expectSuccess().stdout())
          .containsPattern("VG name:\\s+vg\n");
    }
  }

  /// Returns the usage as a percentage of the pool.
  private static long used(LvmGuest guest) {
    return (long) Double.parseDouble(guest.output("lvs --noheadings -o data_percent vg/pool"));
  }

  @Test
  void removalIsReversibleAndLimitedToManagedVolumes() throws IOException {
    try (var guest = LvmGuest.boot(directory, 600)) {
      guest.shell("lvcreate -q -y -L 20M -n foreign vg");
      guest.apply(
          new Change.CreateVolume(
              guest.group(), "mine", 40 * MIB, new TreeSet<>(List.of("owner=me"))));
      guest.mountNew("ext4", "mine");
      guest.shell("echo here > /mnt/mine/file");
      var uuid = guest.uuid("mine");
      assertThatThrownBy(() -> guest.apply(new Change.Trash(guest.uuid("foreign"), Duration.ZERO)))
          .isInstanceOf(Refused.class);
      assertThatThrownBy(() -> guest.apply(new Change.Trash(uuid, Duration.ZERO)))
          .isInstanceOf(StorageException.Busy.class);
      guest.shell("umount /mnt/mine");
      guest.apply(new Change.Trash(uuid, Duration.ofDays(7)));
      assertThat(guest.output("lvs --noheadings -o lv_name vg")).contains("lumeo-trash-");
      assertThatThrownBy(() -> guest.apply(new Change.Purge(uuid))).isInstanceOf(Refused.class);
      guest.apply(new Change.RestoreFromTrash(uuid));
      guest.mount("mine");
      guest.shell("grep -q here /mnt/mine/file; umount /mnt/mine");
      assertThat(guest.output("lvs --noheadings -o lv_tags vg/mine"))
          .contains("owner=me", "lumeo.managed")
          .doesNotContain("trash");
      guest.apply(new Change.Rename(uuid, "ours"));
      guest.apply(new Change.Trash(uuid, Duration.ZERO));
      assertThat(guest.apply(new Change.Purge(uuid)).result()).isEqualTo(Result.DONE);
      assertThat(guest.output("lvs --noheadings -o lv_name vg")).isEqualTo("foreign");

      // Even this can be undone, as long as the space has not been reused.
      guest.shell("lvchange -an vg/foreign");
      var backup = guest.output("ls -t %s | grep purge | head -1", directory.resolve("vgcfg"));
      var restored = guest.apply(new Change.RestoreGroupMetadata(guest.group(), backup));
      assertThat(restored.result()).isEqualTo(Result.DONE);
      var name = guest.output("lvs --noheadings -o lv_name -S lv_uuid=%s vg", uuid);
      guest.apply(new Change.RestoreFromTrash(uuid));
      assertThat(name).startsWith("lumeo-trash-");
      guest.shell("mount /dev/vg/ours /mnt/mine; grep -q here /mnt/mine/file; umount /mnt/mine");

      // Simulate a later pvmove of vg/foreign to this location.
      guest.shell("sed -i 's/\"pv0\", 0$/\"pv0\", 100/' %s", directory.resolve("vgcfg/" + backup));
      guest.shell("lvchange -an vg/ours");
      assertThatThrownBy(() -> guest.apply(new Change.RestoreGroupMetadata(guest.group(), backup)))
          .isInstanceOf(Refused.class)
          .hasMessageContaining("vg/foreign was moved since the backup");
      guest.shell("lvcreate -q -y -T -L 40M vg/pool");
      assertThatThrownBy(() -> guest.apply(new Change.RestoreGroupMetadata(guest.group(), backup)))
          .isInstanceOf(Refused.class)
          .hasMessageContaining("would fail to start");
    }
  }
}
