package io.lumeo.compatibility.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Restores files from NTFS, Btrfs and LVM with libguestfs. Its emulated appliance boots for half a
/// minute, so one command reads all three.
@Tag("host")
@Tag("service")
class GuestFilesIT {
  /// The volume group is written as metadata only, and is never active on this machine.
  private static final String CREATE_DISK =
      """
      set -e
      cd "$0"
      mkdir files
      for name in ntfs btrfs lvm; do echo "from $name" > files/$name; done
      truncate -s 160M disk
      printf '1M,8M,7\\n9M,120M\\n129M,24M,8e\\n' | sfdisk -q disk
      truncate -s 8M ntfs && mkntfs -q -F -f ntfs && ntfscp ntfs files/ntfs /ntfs
      truncate -s 120M btrfs && mkfs.btrfs -q -r files btrfs
      truncate -s 24M lvm
      loop=$(losetup --find --show lvm)
      trap 'losetup -d $loop' EXIT
      set -- --devices "$loop" --driverloaded n --autobackup n -q
      vgcreate "$@" --setautoactivation n --dataalignment 1m guest "$loop"
      lvcreate "$@" -an -Zn -L 8M -n root guest
      mkfs.ext4 -q -F -d files -E offset=1048576 "$loop" 8M
      for part in ntfs:1 btrfs:9 lvm:129; do
        dd if=${part%:*} of=disk bs=1M seek=${part#*:} conv=notrunc,sparse status=none
      done
      """;

  @Test
  void filesComeOutOfNtfsBtrfsAndLvm(@TempDir Path directory) {
    ExternalTool.named("sh").run("-c", CREATE_DISK, directory).expectSuccess();
    var rig = new BackupRig(directory, "unused", ExternalTool.find("restic"), BackupRig.MIB);
    rig.ok("volume import --format raw vm " + directory.resolve("disk"));
    rig.ok("snapshot create vm@s");
    rig.variables.put("LIBGUESTFS_BACKEND_SETTINGS", "force_tcg");
    var restored = directory.resolve("restored");

    try (var restore =
        rig.start(
            "snapshot restore vm@s --file 1:/ntfs --file 2:/btrfs --file 3:/lvm --to "
                + restored)) {
      assertThat(restore.awaitEnd()).as(restore.output()).isZero();
    }

    for (var name : List.of("ntfs", "btrfs", "lvm")) {
      assertThat(restored.resolve(name)).hasContent("from " + name);
    }
    assertThat(Path.of("/dev/guest")).doesNotExist();
  }
}
