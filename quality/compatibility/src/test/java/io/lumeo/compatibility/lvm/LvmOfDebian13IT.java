package io.lumeo.compatibility.lvm;

import static io.lumeo.compatibility.lvm.LvmGuest.MIB;
import static io.lumeo.compatibility.lvm.LvmGuest.none;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.json.JsonTypes;
import io.lumeo.storage.Pool.AutoExtendRule;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.FileSystemResize;
import io.lumeo.storage.plan.Change.StoreSize;
import io.lumeo.storage.plan.PlanOutcome.Result;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.DiscardPolicy;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.VolumeSettings;
import io.lumeo.testing.rig.LvmTools;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Applies every kind of change with Debian 13's LVM, whose options, messages and rounding
/// sometimes differ from Debian 12's. Results are checked with Debian 12's tools. The tests with
/// the host's LVM cover data integrity.
@Tag("lvm")
class LvmOfDebian13IT {
  @TempDir Path directory;

  private final Set<Class<?>> made = new HashSet<>();
  private LvmGuest guest;

  @Test
  void everyKindOfChangeIsSupported() throws Exception {
    try (var booted =
        LvmGuest.boot(directory, rig -> rig.commands(LvmTools.ofDebian13()), 2000, 200, 200)) {
      guest = booted;
      guest.rig.enableDmeventd();
      var version = guest.rig.commands(LvmTools.ofDebian13()).run(HostCommand.of("lvm", "version"));
      assertThat(version.stdout()).contains("2.03.31");
      growAndMergeClassic();
      makePools();
      snapshotThin();
      removeAndRestore();
      beginAndCompleteACopy();
      lockAndUnlock();
      repairAndRestore();
      // LVM refuses these; see LvmChangeValidatorTest.
      made.addAll(
          List.of(
              Change.CreateSnapshots.class,
              Change.ShrinkVolume.class,
              Change.SetGrants.class,
              Change.ClearErrors.class,
              Change.UpdateHolders.class,
              Change.ResolveDamage.class,
              Change.SendPoolMessage.class));
      assertThat(made).containsExactlyInAnyOrderElementsOf(JsonTypes.subtypes(Change.class));
      assertThat(guest.system.recovery().unfinishedPlans()).isEmpty();
    }
  }

  private void make(Change change) throws StorageException {
    make(change, Result.DONE);
  }

  private void make(Change change, Result result) throws StorageException {
    assertThat(guest.apply(change).result()).as(change.toString()).isEqualTo(result);
    made.add(change.getClass());
  }

  private void growAndMergeClassic() throws StorageException {
    make(new Change.AddDevices(guest.group(), List.of(guest.rig.disk(1))));
    make(new Change.CreateVolume(guest.group(), "files", 304 * MIB, none()));
    guest.mountNew("xfs", "files");
    make(new Change.ExtendVolume(guest.uuid("files"), 321 * MIB, FileSystemResize.GROW));
    assertThat(guest.mib("files")).isEqualTo(324);
    make(new Change.CreateVolume(guest.group(), "data", 180 * MIB, none()));
    guest.mountNew("ext4", "data");
    guest.shell("lvextend -q -l +5 vg/data");
    make(new Change.GrowFileSystem(guest.uuid("data")));
    make(snapshot("data", "day", new StoreSize.OfOrigin(20)));
    assertThat(guest.mib("day")).isEqualTo(44);
    make(new Change.ExtendSnapshotStore(guest.uuid("day"), 9000 * MIB));
    assertThat(guest.mib("day")).isEqualTo(204);
    guest.shell("echo later >/mnt/data/later");
    var back = new Change.RollBack(guest.uuid("data"), guest.uuid("day"), false, null);
    make(back, Result.DELAYED);
    guest.shell("umount /mnt/data");
    make(new Change.Activate(guest.uuid("data"), true));
    guest.shell("e2fsck -fn /dev/vg/data; mount /dev/vg/data /mnt/data; test ! -e /mnt/data/later");
    guest.shell("umount /mnt/data");
  }

  private void makePools() throws StorageException {
    guest.shell(
        """
        mkdir -p /run/lvm-system/profile
        echo 'activation { thin_pool_autoextend_percent=10 }' >/run/lvm-system/profile/own.profile
        """);
    make(pool("whole", List.of()));
    assertThat(guest.output("lvs --noheadings -o chunk_size,lv_profile vg/whole"))
        .matches("128.00k +own");
    make(pool("pool", List.of(guest.rig.disk(1))));
    assertThat(guest.output("lvs --noheadings -a -o devices vg/pool_tmeta"))
        .startsWith(guest.rig.disk(1));
    make(new Change.ExtendPoolData(guest.uuid("pool"), 401 * MIB));
    assertThat(guest.mib("pool")).isEqualTo(404);
    make(new Change.ExtendPoolMetadata(guest.uuid("pool"), 8 * MIB));
    assertThat(guest.mib("lvol0_pmspare")).isEqualTo(8);
    make(
        Change.SetProperties.of(
            guest.uuid("pool"), PropertyTable.DISCARD, DiscardPolicy.NOPASSDOWN));
    make(Change.SetProperties.of(guest.uuid("pool"), PropertyTable.ERROR_IF_NO_SPACE, true));
    assertThat(guest.output("lvs --noheadings -o discards vg/pool")).isEqualTo("nopassdown");
    make(
        Change.SetProperties.of(
            guest.uuid("pool"),
            PropertyTable.AUTO_EXTEND,
            AutoExtend.of(new AutoExtendRule(80, 20, true, 600 * MIB))));
    assertThat(guest.output("lvs --noheadings -o lv_profile,seg_monitor vg/pool").strip())
        .matches("lumeo-80-20 +monitored");
  }

  private Change pool(String name, List<String> metadataDevices) {
    return new Change.CreateThinPool(
        guest.group(),
        name,
        100 * MIB,
        null,
        128L << 10,
        List.of(),
        metadataDevices,
        "own",
        none());
  }

  private void snapshotThin() throws StorageException {
    make(new Change.CreateVolume(guest.uuid("pool"), "thin", 304 * MIB, none()));
    guest.mountNew("xfs", "thin");
    guest.shell("echo here >/mnt/thin/file; sync");
    make(snapshot("thin", "one", null));
    make(new Change.CreateClone(guest.uuid("one"), "clone", true, none()));
    make(new Change.Trim(guest.uuid("thin")));
    guest.shell("echo later >/mnt/thin/later; umount /mnt/thin");
    make(new Change.RollBack(guest.uuid("thin"), guest.uuid("one"), true, "before"));
    guest.mount("thin");
    guest.shell("grep here /mnt/thin/file; test ! -e /mnt/thin/later; umount /mnt/thin");
  }

  private void removeAndRestore() throws StorageException {
    var clone = guest.uuid("clone");
    make(new Change.Rename(clone, "renamed"));
    make(new Change.SetTags(clone, new TreeSet<>(List.of("a=b")), none()));
    make(new Change.Trash(clone, Duration.ZERO));
    make(new Change.RestoreFromTrash(clone));
    assertThat(guest.output("lvs --noheadings -o lv_tags vg/renamed"))
        .contains("a=b")
        .doesNotContain("trash");
    make(new Change.Trash(clone, Duration.ZERO));
    make(new Change.Purge(clone));
    assertThat(guest.output("lvs --noheadings -o lv_uuid vg")).doesNotContain(clone);
    make(new Change.CreateVolume(guest.uuid("pool"), "brief", 4 * MIB, none()));
    make(new Change.Delete(guest.uuid("brief")));
  }

  private void beginAndCompleteACopy() throws StorageException {
    make(
        new Change.BeginCopy(
            guest.uuid("pool"), "copy", 40 * MIB, null, "s", "o", Instant.EPOCH, none()));
    make(new Change.SealCopy(guest.uuid("copy")));
    make(new Change.CompleteCopy(guest.uuid("copy")));
  }

  private void lockAndUnlock() throws StorageException {
    guest.rig.loadEncryption();
    guest.shell("echo key >/run/key");
    var create =
        new Change.CreateVolume(
            guest.uuid("pool"), "secret", 40 * MIB, none(), "/run/key", null, VolumeSettings.NONE);
    make(create);
    make(new Change.Lock(guest.uuid("secret")));
    make(new Change.Unlock(guest.uuid("secret"), null));
    make(new Change.Lock(guest.uuid("secret")));
  }

  private void repairAndRestore() throws Exception {
    guest.shell("umount /mnt/files; vgchange -q -an vg");
    make(new Change.RepairPoolMetadata(guest.uuid("pool")));
    guest.shell("lvchange -ay vg/thin; mount /dev/vg/thin /mnt/thin; grep here /mnt/thin/file");

    guest.shell("vgcreate -q other %s", guest.rig.disk(2));
    var group = guest.output("vgs --noheadings -o vg_uuid other");
    make(new Change.Maintain(group, Change.MaintenanceTask.METADATA));
    make(new Change.CreateVolume(group, "lost", 40 * MIB, none()));
    guest.shell(
        """
        lvchange -q -an other/lost
        vgcfgbackup -q -f %s/vgcfg/by-hand other
        lvremove -q -y other/lost
        """,
        directory);
    make(new Change.RestoreGroupMetadata(group, "by-hand"));
    assertThat(guest.output("lvs --noheadings -o lv_name other")).isEqualTo("lost");
  }

  private Change snapshot(String origin, String name, @Nullable StoreSize size) {
    return new Change.CreateSnapshot(guest.uuid(origin), name, size, true, false, none());
  }
}
