package io.lumeo.compatibility.lvm;

import static io.lumeo.compatibility.lvm.LvmGuest.MIB;
import static io.lumeo.compatibility.lvm.LvmGuest.none;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.filesystem.FileSystemFreeze;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.StoreSize;
import io.lumeo.storage.plan.PlanOutcome.Result;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.PropertyTable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests creating (under write load), sizing, filling, merging and deleting snapshots on real LVM.
@Tag("lvm")
class LvmSnapshotsIT {
  @TempDir Path directory;

  @Test
  void classicSnapshotsAreSizedExtendedOverflowAndAreMerged() throws IOException {
    try (var guest = LvmGuest.boot(directory, 1800)) {
      guest.shell(
          """
          lvcreate -q -y -L 200M -n data vg
          lvcreate -q -y -L 304M -n files vg
          """);
      guest.mountNew("ext4", "data");
      guest.mountNew("xfs", "files");
      for (var name : List.of("data", "files")) {
        guest.shell("echo earlier > /mnt/%s/earlier", name);
        guest.startWriting(name);
      }
      var taken = guest.apply(snapshot(guest, "data", "day", new StoreSize.OfOrigin(20)));
      assertThat(taken.effects()).contains("vg: 11 extents (44 MiB) less free than before");
      assertThat(guest.mib("day")).isEqualTo(44);
      guest.apply(snapshot(guest, "files", "week", new StoreSize.OfOrigin(40)));
      guest.apply(new Change.ExtendSnapshotStore(guest.uuid("day"), 100 * MIB));
      assertThat(guest.mib("day")).isEqualTo(100);
      guest.apply(new Change.ExtendSnapshotStore(guest.uuid("day"), 9000 * MIB));
      assertThat(guest.mib("day")).isEqualTo(204); // all of the origin, with its tables

      // A snapshot too small for the concurrent writes.
      guest.apply(snapshot(guest, "data", "small", new StoreSize.Bytes(4 * MIB)));
      guest.shell("dd if=/dev/urandom of=/mnt/data/much bs=1M count=12 conv=fsync");
      assertThat(guest.volume("small").health().state()).isEqualTo(HealthStatus.State.INVALID);
      assertThatThrownBy(
              () -> guest.apply(new Change.ExtendSnapshotStore(guest.uuid("small"), 20 * MIB)))
          .isInstanceOf(Refused.class)
          .hasMessageContaining("content is permanently lost");
      assertThatThrownBy(() ->
              guest.apply(
                  new Change.RollBack(guest.uuid("data"), guest.uuid("small"), false, null)))
          .isInstanceOf(Refused.class)
          .hasMessageContaining("content is permanently lost");
      remove(guest, "small");

      // The origins are in use, so the merges are deferred without data loss.
      for (var name : List.of("data", "files")) {
        guest.shell("echo later > /mnt/%s/later", name);
      }
      expectDelayed(
          guest, new Change.RollBack(guest.uuid("data"), guest.uuid("day"), false, "before"));
      expectDelayed(
          guest, new Change.RollBack(guest.uuid("files"), guest.uuid("week"), false, null));
      assertThatThrownBy(() -> guest.apply(new Change.Activate(guest.uuid("data"), true)))
          .isInstanceOf(StorageException.Busy.class);
      // Make the merges as slow as those of large volumes.
      guest.shell("echo 10 >/sys/module/dm_snapshot/parameters/snapshot_copy_throttle");
      guest.expectWritten("data", "files");
      guest.shell("test -e /mnt/data/later; test -e /mnt/files/later; umount /mnt/data /mnt/files");
      for (var name : List.of("data", "files")) {
        assertThat(guest.apply(new Change.Activate(guest.uuid(name), true)).result())
            .isEqualTo(Result.DONE);
      }
      assertThat(guest.output("lvs --noheadings -a -o lv_name vg")).doesNotContain("day", "week");
      guest.shell(
          """
          e2fsck -fn /dev/vg/data
          for name in data files; do
            mount /dev/vg/$name /mnt/$name
            test ! -e /mnt/$name/later
            grep -q earlier /mnt/$name/earlier
            umount /mnt/$name
          done
          xfs_repair -n /dev/vg/files
          mount -o ro,noload /dev/vg/before /mnt/data
          test -e /mnt/data/later
          """);
    }
  }

  private static void expectDelayed(LvmGuest guest, Change.RollBack change)
      throws StorageException {
    var rolled = guest.apply(change);
    assertThat(rolled.result()).isEqualTo(Result.DELAYED);
    assertThat(rolled.pending()).hasSize(1);
  }

  private static Change snapshot(
      LvmGuest guest, String origin, String name, @Nullable StoreSize size) {
    return new Change.CreateSnapshot(guest.uuid(origin), name, size, true, false, none());
  }

  private static void remove(LvmGuest guest, String name) throws StorageException {
    var uuid = guest.uuid(name);
    guest.apply(new Change.Trash(uuid, Duration.ZERO));
    guest.apply(new Change.Purge(uuid));
    assertThat(guest.output("lvs --noheadings -o lv_uuid vg")).doesNotContain(uuid);
  }

  /// Overwritten blocks are exclusive to the snapshot. The metadata snapshot used to count them is
  /// released.
  private static void expectItsSpaceIsKnown(LvmGuest guest) throws StorageException {
    guest.shell("dd if=/dev/urandom of=/mnt/data/kept bs=1M count=4 conv=notrunc,fsync");
    var pool = guest.system.inventory().pool("pool").orElseThrow();
    var two = guest.uuid("two");
    var spaces = guest.system.space().snapshotSpace(pool.uuid());
    var both = spaces.stream().map(ReclaimableSnapshotSpace::snapshot).collect(Collectors.toSet());
    assertThat(
            guest
                .system
                .space()
                .freedBytes(Map.of("both", both), ProgressMonitor.none())
                .get("both"))
        .isBetween(
            spaces.stream().mapToLong(ReclaimableSnapshotSpace::uniqueBytes).sum(),
            pool.data().usedBytes());
    assertThat(spaces)
        .hasSize(2)
        .filteredOn(space -> space.snapshot().equals(two))
        .singleElement()
        .satisfies(space -> {
          assertThat(space.oldestFirstBytes()).isBetween(4 * MIB, 100 * MIB);
          assertThat(space.uniqueBytes()).isBetween(4 * MIB, space.oldestFirstBytes());
        });
    assertThat(guest.output("dmsetup status vg-pool-tpool")).contains(" - rw ");
  }

  @Test
  void thinSnapshotsAreTakenClonedMergedAndKept() throws IOException {
    try (var guest = LvmGuest.boot(directory, 1600)) {
      guest.shell(
          """
          lvcreate -q -T -L 600M --poolmetadatasize 8M -V 304M -n data vg/pool
          """);
      guest.mountNew("xfs", "data");
      guest.startWriting("data");
      assertThatThrownBy(
              () -> guest.apply(snapshot(guest, "data", "thick", new StoreSize.OfOrigin(20))))
          .isInstanceOf(Refused.class)
          .hasMessageContaining("omit the store size");

      // Left inactive: LVM's own activation says it succeeded and does nothing.
      guest.apply(new Change.CreateSnapshot(guest.uuid("data"), "one", null, false, true, none()));
      guest.shell("lvchange -ay vg/one");
      assertThat(guest.volume("one").active()).isFalse();
      guest.apply(new Change.Activate(guest.uuid("one"), true));
      assertThat(guest.volume("one").active()).isTrue();
      guest.shell("dd if=/dev/urandom of=/mnt/data/kept bs=1M count=4 conv=fsync");
      guest.apply(snapshot(guest, "data", "two", null));
      expectItsSpaceIsKnown(guest);
      guest.apply(new Change.CreateClone(guest.uuid("one"), "clone", true, none()));
      guest.shell(
          """
          mkdir -p /mnt/clone
          mount -o nouuid /dev/vg/clone /mnt/clone
          echo mine > /mnt/clone/mine
          umount /mnt/clone
          echo later > /mnt/data/later
          """);

      var data = guest.uuid("data");
      var one = guest.uuid("one");
      expectDelayed(guest, new Change.RollBack(data, one, true, "before"));
      assertThat(guest.volume("one").uuid()).isEqualTo(one);
      guest.expectWritten("data");
      assertThatThrownBy(() -> guest.apply(new Change.Activate(guest.uuid("data"), true)))
          .isInstanceOf(StorageException.Busy.class);
      guest.shell("umount /mnt/data");
      assertThat(guest.apply(new Change.Activate(guest.uuid("data"), true)).result())
          .isEqualTo(Result.DONE);
      assertThat(guest.volume("one").isSnapshot()).isTrue();
      assertThat(guest.volume("data").isSnapshot()).isFalse();
      guest.apply(new Change.Activate(guest.uuid("before"), true));
      guest.shell(
          """
          mount /dev/vg/data /mnt/data
          test ! -e /mnt/data/later
          umount /mnt/data
          mount -o ro,norecovery,nouuid /dev/vg/before /mnt/data
          test -e /mnt/data/later
          umount /mnt/data
          """);

      // LVM no longer records the origin of these snapshots, but the tags do.
      assertThat(guest.output("lvs --noheadings -o origin vg/two")).isEmpty();
      assertThat(guest.volume("two").origin()).isEqualTo(data);
      assertThat(guest.volume("one").uuid()).isEqualTo(one);
      guest.apply(new Change.RollBack(data, guest.uuid("two"), true, null));
      guest.shell("mount /dev/vg/data /mnt/data; test -e /mnt/data/kept");
    }
  }

  @Test
  void aPoolAboveItsThresholdOrShortOfMetadataTakesNoSnapshotAndThatIsForeseen()
      throws IOException {
    try (var guest = LvmGuest.boot(directory, 1200)) {
      guest.shell(
          """
          echo 'activation { monitoring=0 }' >/run/lvm-system/lvmlocal.conf # no dmeventd
          lvcreate -q -T -L 100M -V 200M -n data vg/pool
          mkdir -p /run/lvm-system/profile
          """);
      guest.mountNew("ext4", "data");
      guest.shell("dd if=/dev/urandom of=/mnt/data/much bs=1M count=75 conv=fsync; sync");
      guest.apply(
          Change.SetProperties.of(
              guest.uuid("pool"),
              PropertyTable.AUTO_EXTEND,
              new AutoExtend.Off())); // at any usage level, regardless of the host's settings
      guest.apply(snapshot(guest, "data", "allowed", null));
      guest.shell("lvcreate -q -s -n allowed-too vg/data");
      guest.shell(
          """
          cat >/run/lvm-system/profile/low.profile <<'END'
          activation {
            thin_pool_autoextend_threshold=70
            thin_pool_autoextend_percent=20
          }
          END
          lvchange --metadataprofile low vg/pool
          """);
      expectNoSnapshot(guest, "threshold of 70 %");
      guest.apply(new Change.ExtendPoolData(guest.uuid("pool"), 200 * MIB));
      guest.apply(snapshot(guest, "data", "again", null));

      // However little of the data is used, a quarter of the metadata stays free.
      guest.shell("lvchange --detachprofile vg/pool");
      guest.fillMetadata("pool", 700); // a long step overshoots by a dozen blocks
      guest.fillMetadata("pool", 750);
      guest.shell("lvcreate -q -s -n again-too vg/data");
      var nearly = guest.system.plan(snapshot(guest, "data", "nearly", null));
      assertThat(nearly.steps()).isNotEmpty();
      guest.fillMetadata("pool", 770);
      expectNoSnapshot(guest, "the metadata of vg/pool is 75.");

      keepsItsReserve(guest);
      isLeftAloneWhileItIsSuspended(guest);
    }
  }

  /// Neither Lumeo nor LVM takes a snapshot.
  private static void expectNoSnapshot(LvmGuest guest, String why) {
    assertThatThrownBy(() -> guest.apply(snapshot(guest, "data", "refused", null)))
        .isInstanceOf(OutOfSpace.class)
        .hasMessageContaining(why);
    assertThat(guest.byHand("lvcreate -s -n refused vg/data").expectExit(5).stderr())
        .contains("free space in thin pool vg/pool reached threshold");
    assertThat(guest.output("lvs --noheadings -o lv_name vg")).doesNotContain("refused");
  }

  private static void keepsItsReserve(LvmGuest guest) throws StorageException {
    var careful = guest.keeping(10);
    var pool = guest.uuid("pool");
    long free = Long.parseLong(guest.output("vgs --noheadings -o vg_free_count vg"));
    long extents = guest.mib("pool") / 4 + free - 30; // 30 of the group's 299 are its reserve
    assertThat(careful.plan(new Change.ExtendPoolData(pool, 4 * extents * MIB)).steps())
        .isNotEmpty();
    assertThatThrownBy(() -> careful.plan(new Change.ExtendPoolData(pool, 4 * (extents + 1) * MIB)))
        .isInstanceOf(OutOfSpace.class)
        .hasMessageContaining("120 MiB of headroom")
        .hasMessageContaining("at least 4 MiB");
  }

  private static void isLeftAloneWhileItIsSuspended(LvmGuest guest) throws StorageException {
    guest.shell("dmsetup suspend vg-data");
    assertThat(guest.volume("data").sizeBytes()).isEqualTo(200 * MIB);
    assertThatThrownBy(() -> guest.apply(snapshot(guest, "data", "refused", null)))
        .isInstanceOf(Refused.class)
        .hasMessageContaining("is suspended");
    guest.shell("dmsetup resume vg-data");
  }

  @Test
  void aFileSystemIsFrozenThroughTheLayersAboveItsVolume() throws IOException {
    try (var guest = LvmGuest.boot(directory, 300)) {
      guest.rig.loadEncryption();
      guest.rig.loadLoop();
      guest.shell(
          """
          lvcreate -q -T -L 100M -V 40M -n secret vg/pool
          lvcreate -q -y -L 20M -n image vg
          head -c 64 /dev/urandom >/run/key
          cryptsetup luksFormat -q --key-file /run/key /dev/vg/secret
          cryptsetup open --key-file /run/key /dev/vg/secret plain
          loop=$(losetup --find --show /dev/vg/image)
          mkdir -p /mnt/secret '/mnt/an image'
          mkfs.ext4 -q /dev/mapper/plain; mount /dev/mapper/plain /mnt/secret
          mkfs.ext4 -q $loop; mount $loop '/mnt/an image'
          echo closed | tee /mnt/secret/file '/mnt/an image/file'
          """);

      guest.apply(snapshot(guest, "secret", "thin", null));
      guest.apply(
          new Change.CreateSnapshot(
              guest.uuid("image"), "classic", new StoreSize.OfOrigin(50), true, true, none()));

      assertThat(guest.volume("classic").readOnly()).isTrue();
      guest.shell("cryptsetup open --key-file /run/key /dev/vg/thin thin");
      for (var device : List.of("/dev/mapper/thin", "/dev/vg/classic")) {
        assertThat(guest.output("debugfs -R 'cat /file' %s", device)).isEqualTo("closed");
        assertThat(guest.output("dumpe2fs -h %s", device)).doesNotContain("needs_recovery");
      }

      // A hook's freeze stays.
      guest.shell("fsfreeze -f /mnt/secret");
      guest.apply(snapshot(guest, "secret", "hooked", null));
      guest.shell("fsfreeze -u /mnt/secret");

      // The write blocks unless the file system is thawed after its process group was killed.
      var killed =
          FileSystemFreeze.wrap(
              List.of("/mnt/secret"),
              List.of("sh", "-c", "until pgrep -x head; do :; done; kill -9 0"));
      assertThat(
              guest
                  .rig
                  .run(Stream.concat(Stream.of("setsid", "-w"), killed.stream()).toArray())
                  .exit())
          .isNotZero();
      guest.shell("echo thawed >/mnt/secret/file");
    }
  }

  /// LVM freezes the file system itself, which kernels before 6.8 reject if it is already frozen.
  /// With plain LVM, that leaks a device that blocks deactivation of the volume group.
  @Test
  void aFrozenFileSystemIsBusyForDebian12sKernelAndNothingIsLeftOfTheAttempt() throws IOException {
    try (var guest = LvmGuest.bootDebian12(directory, 100)) {
      guest.shell(
          """
          mkdir -p %s/vgcfg /mnt/cold
          lvcreate -q -y -L 20M -n cold vg
          mkfs.ext4 -q /dev/vg/cold
          mount /dev/vg/cold /mnt/cold
          fsfreeze --freeze /mnt/cold
          """,
          directory);
      assertThatThrownBy(
              () -> guest.apply(snapshot(guest, "cold", "no", new StoreSize.OfOrigin(20))))
          .isInstanceOf(StorageException.Busy.class)
          .hasMessageContaining("thaw it (fsfreeze --unfreeze)");
      guest.shell(
          """
          fsfreeze --unfreeze /mnt/cold
          echo on >/mnt/cold/on
          umount /mnt/cold
          vgchange -q -an vg
          """);
    }
  }
}
