package io.lumeo.compatibility.lvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.copies.VerifiedSnapshotView;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The kernel's mapping times tell a reused block from a rotten one.
@Tag("lvm")
@Tag("copies")
class LvmBlockChecksumsIT {
  private static final int DATA_BYTES = 1 << 20;

  @TempDir Path directory;

  @Test
  void reusedBlocksAreAcceptedAndRottenOnesAreNot() throws Exception {
    try (var guest = LvmGuest.boot(directory, 100)) {
      // The pool is as large as its data, so the second volume gets the same blocks.
      var fill =
          """
          lvcreate -q -T -V 4M -n data vg/pool
          dd if=/dev/urandom of=/dev/vg/data bs=64K count=16 oflag=direct conv=fsync
          lvcreate -q -s -pr -n one vg/data
          """;
      guest.shell("vgremove -q vg; vgcreate -q -s 1m vg %s", guest.rig.disk(0));
      guest.shell("lvcreate -q -T -L 1M -c 64K vg/pool");
      guest.shell(fill);
      read(guest, "vg/one");
      guest.shell("lvremove -q -y vg/one vg/data");
      guest.shell(fill);
      read(guest, "vg/one");

      guest.shell(
          """
          dd if=/dev/urandom of=/dev/mapper/vg-pool_tdata bs=512 seek=1 count=1 oflag=direct
          lvcreate -q -s -pr -n two vg/data
          lvremove -q -y vg/one
          """);

      assertThatThrownBy(() -> read(guest, "vg/two")).isInstanceOf(StorageException.Damaged.class);
      var marked = guest.system.basicInventory().volume("vg/two").orElseThrow();
      assertThat(VolumeRange.totalBytes(VolumeDamage.rangesOf(marked))).isEqualTo(64 << 10);
    }
  }

  private void read(LvmGuest guest, String name) throws StorageException {
    var inventory = guest.system.basicInventory();
    var snapshot = inventory.volume(name).orElseThrow();
    VerifiedSnapshotView.transfer(
        guest.system,
        inventory,
        snapshot,
        directory.resolve("state"),
        _ -> {},
        (_, change) -> guest.apply(change),
        source -> {
          var all = List.of(new VolumeRange(0, DATA_BYTES));
          try (var channel = source.data().open(snapshot.uuid(), all, false)) {
            return channel.read(0, DATA_BYTES);
          }
        });
  }
}
