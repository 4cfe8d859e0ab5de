package io.lumeo.compatibility.lvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.FileSystemResize;
import io.lumeo.storage.plan.Change.StoreSize;
import io.lumeo.storage.plan.PlanOutcome.Result;
import io.lumeo.testing.rig.LvmTools;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// Pins the surprising LVM behaviors that the driver relies on. A new LVM version that changes one
/// fails here first.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("lvm")
class LvmQuirksIT {
  private LvmGuest guest;

  LvmGuest open(Path directory) throws IOException {
    return LvmGuest.boot(directory, 9000, 100);
  }

  @BeforeAll
  void boot(@TempDir Path directory) throws Exception {
    guest = open(directory);
    guest.shell(
        """
        lvcreate -q -y -L 20M -n data vg
        lvcreate -q -s -l 2 -n snap vg/data
        lvcreate -q -T -L 200M --poolmetadatasize 4M -V 304M -n files vg/pool
        lvcreate -q -V 20M -T vg/pool -n thin
        mkdir -p /mnt/look
        """);
    guest.mountNew("xfs", "files");
  }

  @AfterAll
  void powerOff() {
    guest.close();
  }

  // --- classic snapshots

  @Test
  void aSizeInPercentOfTheOriginIsRefused() {
    var refused = guest.byHand("lvcreate -s -L 20%%ORIGIN -n no vg/data").expectExit(3);
    assertThat(refused.stderr()).contains("Can't parse size");
  }

  @Test
  void anOriginIsNotExtendedWhileItIsActive() {
    assertThat(guest.byHand("lvextend -L 40M vg/data").expectExit(5).stderr())
        .contains("Snapshot origin volumes can be resized only while inactive");
  }

  @Test
  void aStoreIsExtendedNoFurtherThanItCanBeUsed() throws StorageException {
    guest.shell("lvextend -q -L +9000M vg/snap");
    assertThat(guest.mib("snap")).isEqualTo(24);

    // The limit depends on the chunk size; the default would give 515 extents.
    guest.shell("lvcreate -q -y -L 2G -n large vg; lvcreate -q -s -c 64k -l 5 -n wide vg/large");
    var all = new Change.ExtendSnapshotStore(guest.uuid("wide"), 9000 * LvmGuest.MIB);
    assertThat(guest.apply(all).result()).isEqualTo(Result.DONE);
    assertThat(guest.mib("wide")).isEqualTo(513 * 4);
    guest.shell("lvremove -q -y vg/large");
  }

  @Test
  void aSnapshotThatOverflowedIsExtendedWithSuccessAndStaysDead() {
    guest.shell(
        """
        lvcreate -q -y -L 20M -n over vg
        lvcreate -q -s -l 1 -n dead vg/over
        dd if=/dev/urandom of=/dev/vg/over bs=1M count=8 oflag=direct
        lvextend -q -l 3 vg/dead
        """);
    assertThat(guest.output("lvs --noheadings -o lv_snapshot_invalid vg/dead"))
        .isEqualTo("snapshot invalid");
    assertThat(guest.byHand("lvconvert --merge vg/dead").expectExit(5).stderr())
        .contains("Unable to merge invalidated snapshot LV");
  }

  /// Kernels since 6.8 count nested freezes; for older ones see [LvmSnapshotsIT].
  @Test
  void aSnapshotOfAFrozenFileSystemLeavesItFrozen() throws StorageException {
    guest.shell("lvcreate -q -y -L 20M -n cold vg");
    guest.mountNew("ext4", "cold");
    guest.shell("fsfreeze --freeze /mnt/cold");
    var snapshot =
        new Change.CreateSnapshot(
            guest.uuid("cold"), "frozen", new StoreSize.OfOrigin(20), true, false, LvmGuest.none());
    assertThat(guest.apply(snapshot).result()).isEqualTo(Result.DONE);
    guest.shell("fsfreeze --unfreeze /mnt/cold; e2fsck -fn /dev/vg/frozen");
  }

  // --- thin volumes

  @Test
  void explicitSizeCreatesClassicSnapshotOfThinVolume() {
    guest.shell("lvcreate -q -s -L 8M -n thick vg/thin");
    assertThat(guest.output("lvs --noheadings -o lv_role vg/thick")).contains("thicksnapshot");
    guest.shell("lvremove -q -y vg/thick");
  }

  @Test
  void activatingAThinSnapshotSucceedsAndDoesNothing() {
    guest.shell("lvcreate -q -s -n asleep vg/thin; lvchange -ay vg/asleep");
    assertThat(guest.output("lvs --noheadings -o lv_active vg/asleep")).isEmpty();
    guest.shell("lvchange -ay -K vg/asleep");
    assertThat(guest.output("lvs --noheadings -o lv_active vg/asleep")).isEqualTo("active");
  }

  @Test
  void aMergeWaitsForARefreshAndSiblingsForgetTheirOrigin() {
    guest.shell("lvcreate -q -V 20M -T vg/pool -n origin");
    guest.mountNew("ext4", "origin");
    guest.shell("lvcreate -q -s -n one vg/origin; lvcreate -q -s -n two vg/origin");
    assertThat(guest.output("lvconvert --merge vg/one 2>&1")).contains("Delaying merge");
    guest.shell("umount /mnt/origin");
    assertThat(guest.output("lvs --noheadings -a -o lv_name vg")).contains("[one]");
    guest.shell("lvchange --refresh vg/origin");
    assertThat(guest.output("lvs --noheadings -a -o lv_name vg")).doesNotContain("one");
    assertThat(guest.output("lvs --noheadings -o origin vg/two")).isEmpty();
  }

  @Test
  void aPoolOutOfDataWritesAgainWhenItIsExtended() {
    guest.shell("lvcreate -q -T -L 12M --errorwhenfull y -V 40M -n full vg/small");
    guest.byHand("dd if=/dev/urandom of=/dev/vg/full bs=1M count=20 oflag=direct").expectExit(1);
    assertThat(guest.output("dmsetup status vg-small-tpool")).contains("out_of_data_space");
    guest.shell("lvextend -q -L 40M vg/small");
    assertThat(guest.output("dmsetup status vg-small-tpool")).contains(" rw ");
  }

  @Test
  void moreMetadataTakeSomeOfTheMetadataAndAsMuchForTheSpare() {
    long before = guest.metadataBlocks("pool");
    guest.shell("lvextend -q --poolmetadatasize +4M vg/pool");
    assertThat(guest.metadataBlocks("pool")).isGreaterThan(before);
    assertThat(guest.mib("lvol0_pmspare")).isEqualTo(8);
  }

  @Test
  void moreDataThanItsMetadataDoForTakeMoreOfThemAndThatIsForetold() throws StorageException {
    guest.shell("lvcreate -q -T -L 100M --poolmetadatasize 4M -c 64k vg/large-pool");
    var more = guest.system.plan(new Change.ExtendPoolData(guest.uuid("large-pool"), 5L << 30));
    long foretold =
        more.expected().stream()
            .filter(line -> line.startsWith("vg: "))
            .mapToLong(line -> Long.parseLong(line.split(" ", -1)[1]))
            .sum();
    assertThat(foretold).isGreaterThan(1255);
    assertThat(guest.system.apply(more, ProgressMonitor.none()).effects())
        .anyMatch(line -> line.startsWith("vg: %d extents (".formatted(foretold)));
    assertThat(guest.mib("large-pool_tmeta")).isEqualTo(8);
    guest.shell("lvremove -q -y vg/large-pool");
  }

  @Test
  void contiguousVolumeIsNotExtendedPastAnother() {
    guest.shell("lvcreate -q -y -Cy -l 1 -n piece vg; lvcreate -q -y -l 1 -n next vg");
    var extend =
        new Change.ExtendVolume(guest.uuid("piece"), 8 * LvmGuest.MIB, FileSystemResize.LEAVE);
    assertThatThrownBy(() -> guest.system.plan(extend))
        .isInstanceOf(StorageException.OutOfSpace.class)
        .hasMessageContaining("vg/piece must be contiguous");
    assertThat(guest.byHand("lvextend -l 2 vg/piece").expectExit(5).stderr())
        .contains("Insufficient suitable contiguous allocatable extents");
  }

  @Test
  void anOlderRecordOfAPoolBringsATransactionIdThatDoesNotMatch() {
    guest.shell(
        """
        vgcreate -q other %s
        lvcreate -q -T -L 20M -V 20M -n thin other/pool
        vgcfgbackup -q -f /run/old.vg other
        lvcreate -q -s -n snap other/thin
        vgchange -q -an other
        vgcfgrestore -q --force -f /run/old.vg other
        """,
        guest.rig.disk(1));
    assertThat(guest.byHand("lvchange -ay other/thin").expectExit(5).stderr())
        .contains("transaction_id is 2, while expected 1");
    guest.shell(
        """
        sed 's/transaction_id = 1$/transaction_id = 2/' /run/old.vg >/run/new.vg
        vgcfgrestore -q --force -f /run/new.vg other
        lvchange -ay other/thin
        """);
  }

  // --- XFS

  @Test
  void duplicateXfsMountsOnlyWithNouuidAndNorecovery() {
    guest.shell("lvcreate -q -s -pr -kn -n twin vg/files");
    guest.byHand("mount -o ro /dev/vg/twin /mnt/look").expectExit(32);
    guest.byHand("mount -o ro,nouuid /dev/vg/twin /mnt/look").expectExit(32);
    guest.shell("mount -o ro,nouuid,norecovery /dev/vg/twin /mnt/look; umount /mnt/look");
  }

  @Test
  void anXfsGrowsOnlyWhileMountedAndNeverShrinks() {
    guest.shell("umount /mnt/files");
    guest.byHand("xfs_growfs /dev/vg/files").expectExit(1);
    assertThat(guest.byHand("lvreduce -y -r -L 300M vg/files").expectExit(5).stderr())
        .containsAnyOf("shrinking is unsupported", "reduce is required and not supported");
    guest.mount("files");
  }

  // --- LVM output

  @Test
  void nonInteractivePromptDefaultsToNo() throws Exception {
    var asked = guest.rig.commands().run(HostCommand.of("lvm", "lvremove", "vg/thin"));
    assertThat(asked.exitCode()).isEqualTo(5);
    assertThat(guest.uuid("thin")).isNotEmpty();
  }

  @Test
  void aVolumeOfTwoSegmentsHasTwoRowsAndIsOneVolume() throws StorageException {
    guest.shell(
        """
        lvcreate -q -y -l 1 -n two-parts vg
        lvcreate -q -y -l 1 -n between vg
        lvextend -q -l 2 vg/two-parts
        """);
    assertThat(guest.output("lvs --noheadings -o lv_name,segtype vg/two-parts").lines()).hasSize(2);
    assertThat(guest.system.inventory().volumes())
        .filteredOn(volume -> volume.name().equals("two-parts"))
        .hasSize(1);
  }

  @Test
  void newerLvmReportIncludesLog() throws Exception {
    var newer = guest.rig.commands(LvmTools.ofDebian13());
    var report = newer.run(HostCommand.of("lvm", "lvs", "--reportformat", "json"));
    assertThat(report.stdout()).contains("\"log\"");
  }
}
