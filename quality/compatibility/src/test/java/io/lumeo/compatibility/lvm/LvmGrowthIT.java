package io.lumeo.compatibility.lvm;

import static io.lumeo.compatibility.lvm.LvmGuest.MIB;
import static io.lumeo.compatibility.lvm.LvmGuest.none;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.FileSystemResize;
import io.lumeo.storage.plan.PlanOutcome.Result;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests online extension of volumes and file systems on real LVM. Impossible extensions must be
/// rejected before any change.
@Tag("lvm")
class LvmGrowthIT {
  @TempDir Path directory;

  @Test
  void volumesGrowWithTheirFileSystemsWhileTheyAreWrittenTo() throws IOException {
    try (var guest = LvmGuest.boot(directory, 1600, 300, 300, 300)) {
      guest.rig.loadRaid();
      guest.shell(
          """
          vgextend -q vg %s %s %s
          lvcreate -q -y -i 2 -L 40M -n wide vg
          lvcreate -q -y --type raid1 -m 1 -L 40M -n twice vg
          lvcreate -q -y --type raid5 -i 2 -L 40M -n parity vg
          lvcreate -q -y --type raid10 -i 2 -m 1 -L 40M -n both vg
          lvcreate -q -y -L 40M -n ext vg
          lvcreate -q -y -L 304M -n xfs vg
          lvcreate -q -T -L 400M -V 304M -n thinxfs vg/pool
          lvcreate -q -V 40M -T vg/pool -n thinext
          """,
          guest.rig.disk(1), guest.rig.disk(2), guest.rig.disk(3));
      for (var name : List.of("ext", "thinext", "wide", "twice", "parity", "both")) {
        guest.mountNew("ext4", name);
      }
      for (var name : List.of("xfs", "thinxfs")) {
        guest.mountNew("xfs", name);
      }
      var all = List.of("ext", "xfs", "thinext", "thinxfs", "wide", "twice", "parity", "both");
      for (var name : all) {
        guest.startWriting(name);
      }
      for (var name : all) {
        long size = (guest.mib(name) + 61) * MIB;
        var plan =
            guest.system.plan(
                new Change.ExtendVolume(guest.uuid(name), size, FileSystemResize.GROW));
        var grown = guest.system.apply(plan, ProgressMonitor.none());
        assertThat(grown.result()).isEqualTo(Result.DONE);
        assertThat(guest.mib(name)).isEqualTo(size / MIB + 3); // whole extents
        assertThat(grown.effects()).containsAll(TAKEN.getOrDefault(name, List.of()));
        assertThat(plan.notes()).anyMatch(note -> note.startsWith("rounded up to whole extents"));
      }
      guest.expectWritten(all.toArray(String[]::new));
      var fileSystems =
          guest.output("cd /mnt; df -BM --output=size %s | tail -n +2", String.join(" ", all));
      var sizes = fileSystems.lines().map(size -> size.replace("M", "").strip()).toList();
      for (var name : all) {
        assertThat(Long.parseLong(sizes.get(all.indexOf(name))))
            .as(name)
            .isGreaterThan((guest.mib(name) - 24) * 8 / 10);
      }
      assertThat(guest.apply(new Change.GrowFileSystem(guest.uuid("ext"))).result())
          .isEqualTo(Result.UNCHANGED);
      growsWhereverItIsMounted(guest, "thinxfs");
    }
  }

  /// The predicted effects, including the volume group space used, which doubles for mirrored
  /// volumes.
  private static final Map<String, List<String>> TAKEN =
      Map.of(
          "wide",
              List.of(
                  "vg: 16 extents (64 MiB) will be allocated",
                  "vg: 16 extents (64 MiB) less free than before"),
          "twice",
              List.of(
                  "vg: 32 extents (128 MiB) will be allocated",
                  "vg: 32 extents (128 MiB) less free than before"),
          "parity",
              List.of(
                  "vg: 24 extents (96 MiB) will be allocated",
                  "vg: 24 extents (96 MiB) less free than before"),
          "both",
              List.of(
                  "vg: 32 extents (128 MiB) will be allocated",
                  "vg: 32 extents (128 MiB) less free than before"));

  /// Uses a mount point with shell metacharacters, quotes, spaces and newlines.
  private static void growsWhereverItIsMounted(LvmGuest guest, String name)
      throws StorageException {
    var point = "/mnt/it's \"$(touch pwned)\" `touch pwned` \\ \t\nb;touch pwned";
    guest.shell("umount /mnt/%s", name);
    guest.rig.run("mkdir", "-p", point).expectSuccess();
    guest.rig.run("mount", "/dev/vg/" + name, point).expectSuccess();
    var volume = guest.volume(name);
    assertThat(volume.fileSystem().mountPoint()).isEqualTo(point);
    var grow =
        new Change.ExtendVolume(
            volume.uuid(), volume.sizeBytes() + 32 * MIB, FileSystemResize.GROW);
    assertThat(guest.apply(grow).result()).isEqualTo(Result.DONE);
    assertThat(guest.apply(new Change.Trim(volume.uuid())).result()).isEqualTo(Result.DONE);
    guest.shell("test ! -e pwned; test ! -e /pwned");
  }

  @Test
  void partialExtensionIsCompletedAndImpossibleOneIsRejected() throws IOException {
    try (var guest = LvmGuest.boot(directory, 1200)) {
      guest.shell(
          """
          lvcreate -q -y -L 40M -n ext vg
          lvcreate -q -y -L 304M -n xfs vg
          lvcreate -q -y -L 40M -n origin vg
          lvcreate -q -y -L 40M -n blank vg
          lvcreate -q -y -L 40M -n swap vg
          mkfs.ext4 -q /dev/vg/origin
          mkswap /dev/vg/swap
          lvcreate -q -s -l 5 -n snap vg/origin
          """);
      guest.mountNew("ext4", "ext");
      guest.mountNew("xfs", "xfs");

      // The volume was extended manually, without its file system.
      guest.shell("lvextend -q -L 80M vg/ext; umount /mnt/ext");
      var wanted = new Change.ExtendVolume(guest.uuid("ext"), 80 * MIB, FileSystemResize.GROW);
      assertThat(guest.apply(wanted).result()).isEqualTo(Result.DONE);
      assertThat(guest.apply(wanted).result()).isEqualTo(Result.UNCHANGED);
      guest.shell("e2fsck -fn /dev/vg/ext; mount /dev/vg/ext /mnt/ext");

      refused(guest, "origin", 80, "while it is active");
      refused(guest, "blank", 80, "unrecognized data");
      refused(guest, "swap", 80, "contains a swap, which Lumeo cannot grow");
      refused(guest, "xfs", 40, "cannot be shrunk");
      guest.shell("umount /mnt/xfs");
      refused(guest, "xfs", 380, "can only grow while mounted");
      guest.shell("lvchange -an vg/origin");
      for (var name : List.of("blank", "swap", "origin")) {
        var extended =
            guest.apply(
                new Change.ExtendVolume(guest.uuid(name), 80 * MIB, FileSystemResize.LEAVE));
        assertThat(extended.result()).as(name).isEqualTo(Result.DONE);
        assertThat(guest.mib(name)).isEqualTo(80);
      }
      assertThatThrownBy(() ->
              guest.apply(new Change.CreateVolume(guest.group(), "large", 4000 * MIB, none())))
          .isInstanceOf(StorageException.OutOfSpace.class);
    }
  }

  private static void refused(LvmGuest guest, String name, long mib, String why) {
    assertThatThrownBy(() ->
            guest.apply(
                new Change.ExtendVolume(guest.uuid(name), mib * MIB, FileSystemResize.GROW)))
        .isInstanceOf(Refused.class)
        .hasMessageContaining(why);
  }
}
