package io.lumeo.compatibility;

import static io.lumeo.compatibility.lvm.LvmGuest.MIB;
import static io.lumeo.compatibility.lvm.LvmGuest.none;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.compatibility.lvm.LvmGuest;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.SnapshotCopyRequest;
import io.lumeo.copies.SnapshotCopyResult;
import io.lumeo.pools.PoolConnector;
import io.lumeo.pools.PoolStorageSystem;
import io.lumeo.service.client.DirectoryPoolStorageSystem;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.Nightly;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests snapshot replication on real LVM, with a second volume group in place of another host.
@Tag("copies")
@Tag("lvm")
@Tag("pools")
class SnapshotCopiesIT {
  @TempDir Path dir;

  @Test
  @Nightly
  void existingDataIsNotTransferredAgain() throws IOException {
    try (var guest = LvmGuest.boot(dir, 300, 300)) {
      guest.shell(
          """
          lvcreate -q -T -L 200M --poolmetadatasize 4M -V 96M -n data vg/pool
          pvcreate -q %1$s; vgcreate -q far %1$s
          lvcreate -q -T -L 200M --poolmetadatasize 4M far/pool
          """,
          guest.rig.disk(1));
      guest.mountNew("ext4", "data");
      guest.startWriting("data");
      guest.shell("dd if=/dev/urandom of=/mnt/data/much bs=1M count=24 conv=fsync");

      snapshot(guest, "one");
      var first = copy(guest, "one", ProgressMonitor.none());
      assertThat(first.base()).isEmpty();
      assertThat(first.transferredBytes()).isBetween(24 * MIB, 70 * MIB);
      expectSame(guest, "one", first);

      // Grow the volume, discard a lot and write a little, then interrupt the transfer.
      guest.shell(
          """
          rm /mnt/data/much; sync; fstrim /mnt/data
          lvextend -q -L 128M vg/data; resize2fs /dev/vg/data
          dd if=/dev/urandom of=/mnt/data/more bs=1M count=12 conv=fsync
          """);
      snapshot(guest, "two");
      long before = pool(guest).data().usedBytes();
      assertThatThrownBy(() -> copy(guest, "two", new CutAfter(8 * MIB)))
          .isInstanceOf(StorageException.Cancelled.class)
          .hasMessageContaining("the next attempt resumes");
      var second = copy(guest, "two", ProgressMonitor.none());
      assertThat(second.base()).contains("one");
      assertThat(second.transferredBytes()).isBetween(12 * MIB, 40 * MIB);
      assertThat(pool(guest).data().usedBytes() - before).isBetween(12 * MIB, 40 * MIB);
      expectSame(guest, "two", second);
      assertThat(copy(guest, "two", ProgressMonitor.none()).unchanged()).isTrue();
      guest.expectWritten("data");

      assertThat(guest.output("lvs --noheadings -o lv_name @lumeo.hold=far")).isEqualTo("two");
      assertThat(guest.output("dmsetup ls")).doesNotContain("lumeo-parts");
      assertThat(
              guest
                  .system
                  .data()
                  .inspect(
                      new SnapshotInspectionRequest(
                          second.volume(), true, List.of("/more"), Map.of(), List.of(), null),
                      ProgressMonitor.none())
                  .checks())
          .allMatch(finding -> finding.passed());
      expectSameInAPoolOfOurOwn(guest);
    }
  }

  @Test
  void writesToSnapshotsAndCopiesShowAfterTheyAreReadOnlyAgain() throws IOException {
    try (var guest = LvmGuest.boot(dir, 200)) {
      guest.shell(
          """
          lvcreate -q -T -L 32M -V 8M -n data vg/pool
          lvcreate -q -T -L 32M vg/backup
          lvchange -an vg/backup
          dd if=/dev/urandom of=/dev/vg/data bs=64k count=8 conv=fsync
          lvcreate -q -s -pr -n one vg/data
          dd if=/dev/urandom of=/dev/vg/data bs=64k count=1 conv=fsync
          lvcreate -q -s -pr -n two vg/data
          """);
      var copier =
          new SnapshotCopier(guest.system, guest.system, (_, change) -> guest.apply(change));
      for (var name : List.of("one", "two")) {
        copier.copy(
            new SnapshotCopyRequest(
                guest.uuid(name), guest.uuid("backup"), "copy-" + name, none(), "b"),
            ProgressMonitor.none());
      }

      for (var name : List.of("one", "copy-one")) {
        assertThat(guest.system.data().wasWritten(guest.uuid(name))).as(name).isFalse();
        guest.shell(
            """
            lvchange -prw vg/%1$s; lvchange -ay -K vg/%1$s
            dd if=/dev/urandom of=/dev/vg/%1$s bs=4k count=1 seek=20 conv=fsync
            lvchange -an vg/%1$s; lvchange -pr vg/%1$s
            """,
            name);
        assertThat(guest.system.data().wasWritten(guest.uuid(name))).as(name).isTrue();
      }
      assertThat(guest.system.data().wasWritten(guest.uuid("two"))).isFalse();
      assertThat(guest.system.data().wasWritten(guest.uuid("copy-two"))).isFalse();
      assertThat(guest.output("dmsetup ls")).doesNotContain("vg-backup");

      // A merge changes the mark after it, even if it has to wait for the volume.
      var mark = new TreeSet<>(List.of(VolumeTags.SALVAGED));
      guest.apply(new Change.SetTags(guest.uuid("data"), mark, none()));
      guest.shell("mkfs.ext4 -qF /dev/vg/data; mkdir /run/data; mount /dev/vg/data /run/data");
      guest.apply(new Change.RollBack(guest.uuid("data"), guest.uuid("two"), true, "before"));
      guest.shell("umount /run/data; lvchange --refresh vg/data");
      assertThat(guest.output("lvs --noheadings -o lv_name @lumeo.salvaged")).isEqualTo("before");
    }
  }

  @Test
  void anInactivePoolAndAMountedBaseCanBeVerified() throws IOException {
    try (var guest = LvmGuest.boot(dir, 200)) {
      guest.rig.loadLoop();
      guest.shell(
          """
          lvcreate -q -T -L 32M -V 8M -n data vg/pool
          lvcreate -q -T -L 32M vg/backup
          lvchange -an vg/backup
          mkfs.ext4 -q /dev/vg/data
          lvcreate -q -s -pr -n one vg/data
          lvcreate -q -s -pr -n two vg/data
          """);
      var copier =
          new SnapshotCopier(guest.system, guest.system, (_, change) -> guest.apply(change));
      var pool = guest.uuid("backup");
      copier.copy(
          new SnapshotCopyRequest(guest.uuid("one"), pool, "base", none(), "b"),
          ProgressMonitor.none());
      assertThatThrownBy(() -> guest.system.data().delta(guest.uuid("base"), null, 0, 1))
          .hasMessageContaining("vg/backup is inactive");
      assertThat(guest.output("dmsetup ls")).doesNotContain("vg-backup");
      guest.shell("lvchange -ay -K vg/base; mkdir /run/base; mount -o ro /dev/vg/base /run/base");

      var copied =
          copier.copy(
              new SnapshotCopyRequest(guest.uuid("two"), pool, "next", none(), "b"),
              ProgressMonitor.none());

      assertThat(copied.base()).contains("one");
      assertThat(copied.warnings()).isEmpty();
      guest.shell("umount /run/base; lvchange -an vg/base");
    }
  }

  /// The target's disk has 4 KiB sectors, on which an ext4 with 1 KiB blocks cannot be mounted.
  @Test
  @Nightly
  void modifiedCopiesAreNotUsedAndAnotherSectorSizeIsInspected() throws Exception {
    try (var guest = LvmGuest.boot(dir, 100, 100)) {
      guest.rig.loadLoop();
      guest.shell(
          """
          lvcreate -q -T -L 60M --poolmetadatasize 4M -V 16M -n data vg/pool
          mkfs.ext4 -q -b 1024 /dev/vg/data
          disk=$(losetup --find --show --sector-size 4096 --offset 1048576 %s)
          echo 'devices { filter=["a|/dev/ubda|", "a|/dev/loop0|", "r|.*|"] }' >/run/lvm-system/lvmlocal.conf
          pvcreate -q $disk; vgcreate -q far $disk
          lvcreate -q -T -L 60M --poolmetadatasize 4M far/pool
          """,
          guest.rig.disk(1));
      var far = new DriverFixture.OfLvm(guest, "far");
      snapshot(guest, "one");
      var first = copy(guest, "one", ProgressMonitor.none());
      assertThat(first.warnings()).singleElement().asString().contains("512-byte", "4096-byte");
      var inspection =
          new SnapshotInspectionRequest(
              first.volume(), true, List.of("/lost+found"), Map.of(), List.of(), null);
      assertThat(guest.system.data().inspect(inspection, ProgressMonitor.none()).verdict())
          .isEqualTo(SnapshotInspectionReport.Verdict.PASSED);
      assertThat(guest.output("losetup --all")).hasLineCount(1);
      assertThat(guest.system.data().unmodifiedExtents(guest.uuid("one")))
          .isEqualTo(guest.system.data().delta(guest.uuid("one"), null).written());

      // The copy owns this block, so the write changes no mapping.
      far.write(
          guest.system.basicInventory().volume(first.volume()).orElseThrow(),
          new VolumeRange(0, 65536),
          (byte) 1);
      snapshot(guest, "two");
      assertThatThrownBy(() -> copy(guest, "two", new DriverContract.StopDuring("copy")))
          .isInstanceOf(StorageException.Cancelled.class);
      var stopped = guest.system.basicInventory();
      assertThat(stopped.volume(first.volume()).orElseThrow().tags()).contains(VolumeTags.DIVERGED);

      // The source has a hole here.
      far.write(
          stopped.volume("far/far-two").orElseThrow(), new VolumeRange(14 * MIB, 65536), (byte) 2);
      var second = copy(guest, "two", ProgressMonitor.none());
      assertThat(second.base()).isEmpty();
      assertThat(second.warnings()).anyMatch(warning -> warning.contains("started over"));
      expectSame(guest, "two", second);
    }
  }

  /// Copies from LVM to a native pool and back to verify that the drivers interoperate.
  private void expectSameInAPoolOfOurOwn(LvmGuest guest) throws IOException {
    var directory = Files.createDirectory(dir.resolve("own"));
    var format = new ThinVolumeManager.FormatOptions(64 << 10, 256 * MIB, 0, PoolOptions.DEFAULT);
    ThinVolumeManager.create(PoolFiles.in(directory), format).close();
    var access = DirectoryPoolStorageSystem.files(directory);
    var own =
        new PoolStorageSystem(
            "own", access, dir.resolve("state"), InstantSource.system(), new Random(1));
    var pool = own.basicInventory().pools().getFirst().uuid();
    copy(guest.system, guest.uuid("two"), own, pool, "two");
    assertThat(sum(access, "two")).isEqualTo(sum(guest, "vg/two", Long.MAX_VALUE));

    long size = 8 * MIB + 512;
    try (var open = access.connect()) {
      open.volumes().createVolume("small", size, Set.of(), null, null);
      try (var device = open.volumes().open("small")) {
        device.write(
            size - MIB - 7, MemorySegment.ofArray(DeviceContents.random(new Random(2), 1 << 20)));
      }
      open.volumes().createSnapshot("odd", "small", Set.of());
    }
    var odd = own.basicInventory().volume("pool/odd").orElseThrow().uuid();
    copy(own, odd, guest.system, pool(guest).uuid(), "odd");
    assertThat(sum(guest, "far/odd", size)).isEqualTo(sum(access, "odd"));
  }

  private static void copy(
      StorageSystem source, String snapshot, StorageSystem target, String pool, String name)
      throws StorageException {
    var wanted = new SnapshotCopyRequest(snapshot, pool, name, new TreeSet<>(), "other");
    new SnapshotCopier(
            source,
            target,
            (on, change) -> on.apply(on.planFromCachedState(change), ProgressMonitor.none()))
        .copy(wanted, ProgressMonitor.none());
  }

  private static String sum(PoolConnector pool, String volume) throws IOException {
    try (var open = pool.connect();
        var device = open.volumes().open(volume)) {
      return DeviceContents.sha256(device);
    }
  }

  /// Hashes only the first `bytes` bytes, because LVM rounds volumes up to whole extents.
  private static String sum(LvmGuest guest, String volume, long bytes) {
    return guest.output(
        """
        lvchange -ay -K %1$s
        head -c %2$d /dev/%1$s | sha256sum | cut -c1-64
        lvchange -an %1$s
        """,
        volume, bytes);
  }

  /// Cancels the transfer after `bytes` bytes.
  private record CutAfter(long bytes) implements ProgressMonitor {
    private static long done;

    @Override
    public void report(String what, long nowDone, long total) {
      done = what.equals("copy") ? nowDone : 0;
    }

    @Override
    public boolean isCancelled() {
      return done >= bytes;
    }
  }

  private static void snapshot(LvmGuest guest, String name) throws StorageException {
    guest.apply(new Change.CreateSnapshot(guest.uuid("data"), name, null, false, true, none()));
  }

  private static SnapshotCopyResult copy(LvmGuest guest, String name, ProgressMonitor progress)
      throws StorageException {
    return new SnapshotCopier(
            guest.system,
            guest.system,
            (on, change) -> on.apply(on.planFromCachedState(change), ProgressMonitor.none()))
        .copy(
            new SnapshotCopyRequest(
                guest.uuid(name), pool(guest).uuid(), "far-" + name, new TreeSet<>(), "far"),
            progress);
  }

  private static Pool pool(LvmGuest guest) throws StorageException {
    var seen = guest.system.basicInventory();
    return seen.pools().stream()
        .filter(any -> seen.nameOf(any).equals("far/pool"))
        .findFirst()
        .orElseThrow();
  }

  private static void expectSame(LvmGuest guest, String name, SnapshotCopyResult copied)
      throws StorageException {
    var copy = guest.system.basicInventory().volume(copied.volume()).orElseThrow();
    assertThat(copy.isSnapshot()).isTrue();
    assertThat(copy.readOnly()).isTrue();
    assertThat(copy.active()).isFalse();
    guest.shell(
        """
        lvchange -ay -K vg/%1$s far/%2$s
        cmp /dev/vg/%1$s /dev/far/%2$s
        lvchange -an vg/%1$s far/%2$s
        """,
        name, copy.name());
  }
}
