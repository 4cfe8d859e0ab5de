package io.lumeo.lvm.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandRunner;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.lvm.CommandInterceptor;
import io.lumeo.lvm.LvmCommandBuilder;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.lvm.LvmStorageSystem;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.lvm.execution.LvmMetadataBackupName;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.LvmReportRow;
import io.lumeo.lvm.report.LvmSegmentRow;
import io.lumeo.storage.Pool.AutoExtendRule;
import io.lumeo.storage.RaidLayout;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.FileSystemResize;
import io.lumeo.storage.plan.Change.StoreSize;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.PlanOutcome.Result;
import io.lumeo.storage.plan.PoolLockManager;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.DiscardPolicy;
import io.lumeo.storage.property.PropertyTable;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the exact commands of each plan and their effect on the host.
class LvmPlansTest {
  private static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");
  private static final long MIB = 1 << 20;
  private static final TreeSet<String> NONE = new TreeSet<>();

  @TempDir Path directory;
  private final SimulatedHost host = new SimulatedHost();
  private LvmStorageSystem system;

  @BeforeEach
  void open() {
    system =
        new LvmStorageSystem(
            "host",
            host,
            directory,
            LvmDriverConfig.defaults(),
            InstantSource.fixed(NOW),
            new Random(42));
  }

  /// Returns a plan's LVM commands, without the backup and common options.
  private static List<String> commands(Plan plan) {
    return plan.steps().stream()
        .map(step -> step.arguments())
        .filter(a -> !a.contains("vgcfgbackup") && !a.getFirst().equals("mkdir"))
        .map(a ->
            a.getFirst().equals("lvm")
                ? a.get(1) + " " + String.join(" ", a.subList(4, a.size()))
                : String.join(" ", a))
        .map(line -> line.replace(plan.id(), "ID"))
        .map(line -> line.replace(new PlanId(plan.id()).shortId(), "BRIEF"))
        .toList();
  }

  private PlanOutcome apply(Change change) throws StorageException {
    return system.apply(system.plan(change), ProgressMonitor.none());
  }

  @Test
  void snapshotsAndClonesInheritTheSectorSize() throws Exception {
    host.pool("pool", 200);
    var home = host.thin("home", "pool", 100).tagged(VolumeTags.sectorSize(4096));
    apply(new Change.CreateSnapshot(home.uuid, "night", null, false, true, NONE));
    apply(new Change.CreateClone(host.named("night").uuid, "copy", true, NONE));
    assertThat(VolumeTags.sectorSizeIn(host.named("copy").tags)).contains(4096);
  }

  /// Most cost a host as much as the report of all that it has.
  @Test
  void aChangeRunsNoCommandThatItDoesNotNeed() throws StorageException {
    host.pool("pool", 200);
    var home = host.thin("home", "pool", 100);
    apply(new Change.CreateSnapshot(home.uuid, "night", null, false, true, NONE));
    assertThat(host.programs)
        .containsExactly(
            "lvm fullreport",
            "lvm lvmconfig",
            "dmsetup status",
            // Applying replans first.
            "lvm fullreport",
            "dmsetup status",
            "lvm vgcfgbackup",
            "mkdir", // the first backup on this host finds no directory
            "lvm vgcfgbackup",
            "lvm lvcreate",
            "lvm fullreport",
            "ls");
  }

  /// LVM alone knows where the images of a RAID end.
  @Test
  void aContiguousRaidGrows() throws StorageException {
    var data = host.thick("data", 10);
    data.kind = "raid1";
    data.contiguous = true;
    var plan =
        system.plan(new Change.ExtendVolume(data.uuid, 80L << 20, Change.FileSystemResize.LEAVE));
    assertThat(commands(plan)).containsExactly("lvextend -l 20 vg/data");
  }

  /// Takes a snapshot as the CLI and the agent do: scan, plan from the scan, apply.
  private List<String> programsOf(Change change) throws StorageException {
    host.programs.clear();
    system.basicInventory();
    system.apply(system.planFromCachedState(change), ProgressMonitor.none());
    return host.programs;
  }

  @Test
  void snapshotTakesFiveCommandsWithoutPools() throws StorageException {
    var data = host.thick("data", 50);
    programsOf(snapshot(data, "first"));
    assertThat(programsOf(snapshot(data, "second")))
        .containsExactly(
            "lvm fullreport",
            "lvm fullreport",
            "lvm vgcfgbackup",
            "lvm lvcreate",
            "lvm fullreport");
  }

  private static Change snapshot(SimulatedHost.LogicalVolume volume, String name) {
    return new Change.CreateSnapshot(
        volume.uuid, name, new StoreSize.OfOrigin(20), false, true, NONE);
  }

  /// The next plan reuses the final state of the previous one.
  @Test
  void theNextSnapshotIsPlannedWithoutACommand() throws StorageException {
    var data = host.thick("data", 50);
    programsOf(snapshot(data, "first"));
    host.programs.clear();
    var plan = system.planFromCachedState(snapshot(data, "second"));
    assertThat(host.programs).isEmpty();
    assertThat(system.apply(plan, ProgressMonitor.none()).result()).isEqualTo(Result.DONE);
  }

  @Test
  void aCachedPlanIsRejectedAfterAConcurrentChange() throws StorageException {
    var data = host.thick("data", 50);
    system.basicInventory();
    host.sequence++;
    var plan = system.planFromCachedState(snapshot(data, "night"));
    assertThatThrownBy(() -> system.apply(plan, ProgressMonitor.none()))
        .isInstanceOf(StorageException.StalePlan.class);
    assertThat(host.find("night")).isEmpty();
  }

  @Test
  void aRejectionIsConfirmedAgainstFreshState() throws StorageException {
    var data = host.thick("data", 50);
    var night = host.thick("night", 1);
    system.basicInventory();
    host.lose(night);
    var plan = system.planFromCachedState(new Change.Rename(data.uuid, "night"));
    assertThat(system.apply(plan, ProgressMonitor.none()).result()).isEqualTo(Result.DONE);
  }

  /// A user extends a volume with `lvextend`, then has Lumeo grow its file system.
  @Test
  void anEmptyPlanIsConfirmedAgainstFreshState() throws StorageException {
    var data = host.thick("data", 50).with("ext4", "/mnt/data");
    system.basicInventory();
    data.extents = 60;
    var plan = system.planFromCachedState(new Change.GrowFileSystem(data.uuid));
    assertThat(system.apply(plan, ProgressMonitor.none()).result()).isEqualTo(Result.DONE);
    assertThat(data.contentBytes).isEqualTo(60 * SimulatedHost.EXTENT);
  }

  /// A backup needs no rescan; the file system is probed before and after it is grown.
  @Test
  void anExtensionRunsOnlyNecessaryProbes() throws StorageException {
    var data = host.thick("data", 50).with("ext4", "/mnt/data");
    programsOf(new Change.Rename(host.thick("other", 1).uuid, "another"));
    assertThat(
            programsOf(
                new Change.ExtendVolume(
                    data.uuid, 60 * SimulatedHost.EXTENT, FileSystemResize.GROW)))
        .containsExactly(
            "lvm fullreport",
            "findmnt",
            "dumpe2fs",
            "resize2fs",
            // Now it is applied.
            "lvm fullreport",
            "findmnt",
            "dumpe2fs",
            "lvm vgcfgbackup",
            "lvm lvextend",
            "lvm fullreport",
            "resize2fs",
            "findmnt",
            "dumpe2fs");
  }

  @Test
  void everyChangeOfMetadataIsPrecededByABackupOfThem() throws StorageException {
    var data = host.thick("data", 50);
    var plan = system.plan(new Change.Rename(data.uuid, "other"));
    assertThat(plan.steps().get(0).arguments())
        .containsExactly("mkdir", "-p", "-m", "700", "/var/lib/lumeo/vgcfg");
    assertThat(plan.steps().get(1).arguments())
        .containsExactly(
            "lvm",
            "vgcfgbackup",
            "--config",
            LvmCommandBuilder.CONFIG,
            "-f",
            "/var/lib/lumeo/vgcfg/vg.00000007.rename.%s.vg".formatted(plan.id()),
            "vg");
    assertThat(plan.sequence()).isEqualTo(7);
    var outcome = system.apply(plan, ProgressMonitor.none());
    assertThat(outcome.backup()).isEqualTo(plan.steps().get(1).arguments().get(5));
    assertThat(host.files).containsKey(outcome.backup());
  }

  @Test
  void aClassicSnapshotIsSizedInExtentsWithItsTables() throws StorageException {
    var data = host.thick("data", 50).with("ext4", "/srv");
    var change =
        new Change.CreateSnapshot(
            data.uuid, "s", new StoreSize.OfOrigin(20), true, true, new TreeSet<>(Set.of("a=b")));
    var plan = system.plan(change);
    assertThat(commands(plan))
        .containsExactly(
            "lvcreate -s -l 11 -pr -n s --addtag a=b --addtag lumeo.managed --addtag lumeo.origin=%s --addtag lumeo.run=ID --addtag lumeo.sequence=7 vg/data"
                .formatted(data.uuid));
    var outcome = system.apply(plan, ProgressMonitor.none());
    assertThat(outcome.result()).isEqualTo(Result.DONE);
    assertThat(outcome.effects()).contains("vg: 11 extents (44 MiB) less free than before");
    assertThat(outcome.volumes()).containsExactly(host.named("s").uuid);
  }

  @Test
  void aStoreIsNeverLargerThanItsOriginCanFill() throws StorageException {
    var data = host.thick("data", 50);
    for (var size :
        List.<StoreSize>of(new StoreSize.OfOrigin(100), new StoreSize.Bytes(9000 * MIB))) {
      var plan = system.plan(new Change.CreateSnapshot(data.uuid, "s", size, true, false, NONE));
      assertThat(commands(plan).getFirst()).startsWith("lvcreate -s -l 51 -n s");
      assertThat(plan.notes())
          .contains("the store can hold all of the origin, so it cannot overflow");
    }
    var snapshot = host.classic("old", "data", 51);
    host.thick("large", 600);
    var wide = host.classic("wide", "large", 1);
    wide.chunkBytes = 1 << 20; // its table is smaller than that of the usual 4 KiB
    assertThat(commands(system.plan(new Change.ExtendSnapshotStore(wide.uuid, 9000 * MIB))))
        .containsExactly("lvextend -l 601 vg/wide");
    assertThat(apply(new Change.ExtendSnapshotStore(snapshot.uuid, 9000 * MIB)).result())
        .isEqualTo(Result.UNCHANGED);
  }

  @Test
  void thinSnapshotHasNoSizeAndExplicitActivationSkip() throws StorageException {
    host.pool("pool", 200);
    var home = host.thin("home", "pool", 100);
    var inactive = system.plan(new Change.CreateSnapshot(home.uuid, "s", null, false, true, NONE));
    assertThat(commands(inactive).getFirst()).startsWith("lvcreate -s -ky -pr -n s --addtag");
    var active = system.plan(new Change.CreateClone(home.uuid, "c", true, NONE));
    assertThat(commands(active).getFirst())
        .startsWith("lvcreate -s -ky -K -n c --addtag lumeo.clone --addtag lumeo.managed");
    system.apply(inactive, ProgressMonitor.none());
    assertThat(apply(new Change.Activate(host.named("s").uuid, true)).result())
        .isEqualTo(Result.DONE);
    assertThat(host.named("s").active).isTrue();
  }

  @Test
  void aVolumeGrowsInTwoStepsAndTheFileSystemByItsPlace() throws StorageException {
    var ext = host.thick("ext", 10).with("ext4", "/srv");
    var xfs = host.thick("xfs", 10).with("xfs", "/var/log");
    var idle = host.thick("idle", 10).with("ext4", "");
    assertThat(commands(system.plan(extend(ext, 41))))
        .containsExactly("lvextend -l 11 vg/ext", "resize2fs /dev/vg/ext");
    assertThat(commands(system.plan(extend(xfs, 41))))
        .containsExactly("lvextend -l 11 vg/xfs", "xfs_growfs /var/log");
    assertThat(commands(system.plan(extend(idle, 41))))
        .containsExactly(
            "lvextend -l 11 vg/idle", "e2fsck -f -p /dev/vg/idle", "resize2fs /dev/vg/idle");
    assertThat(apply(extend(ext, 41)).result()).isEqualTo(Result.DONE);
    assertThat(ext.contentBytes).isEqualTo(44 * MIB);
  }

  private static Change extend(SimulatedHost.LogicalVolume lv, long mib) {
    return new Change.ExtendVolume(lv.uuid, mib * MIB, FileSystemResize.GROW);
  }

  @Test
  void aVolumeThatIsLargerThanItsFileSystemIsAStateToBeFinished() throws StorageException {
    var ext = host.thick("ext", 10).with("ext4", "/srv");
    ext.extents = 30;
    assertThat(commands(system.plan(new Change.GrowFileSystem(ext.uuid))))
        .containsExactly("resize2fs /dev/vg/ext");
    assertThat(commands(system.plan(extend(ext, 120)))).containsExactly("resize2fs /dev/vg/ext");
    assertThat(apply(new Change.GrowFileSystem(ext.uuid)).result()).isEqualTo(Result.DONE);
    assertThat(apply(new Change.GrowFileSystem(ext.uuid)).result()).isEqualTo(Result.UNCHANGED);
    assertThat(apply(extend(ext, 120)).result()).isEqualTo(Result.UNCHANGED);
  }

  @Test
  void onlyVolumeIsExtendedOnRequest() throws StorageException {
    var luks = host.thick("luks", 10).with("crypto_LUKS", "");
    var plan = system.plan(new Change.ExtendVolume(luks.uuid, 80 * MIB, FileSystemResize.LEAVE));
    assertThat(commands(plan)).containsExactly("lvextend -l 20 vg/luks");
    assertThat(plan.notes()).contains("the volume's content is not resized");
  }

  @Test
  void aFileSystemGrowsIfOneIsSeen() throws StorageException {
    var ext = host.thick("ext", 10).with("ext4", "/srv");
    var raw = host.thick("raw", 10);
    var mode = FileSystemResize.GROW_IF_DETECTED;
    assertThat(commands(system.plan(new Change.ExtendVolume(ext.uuid, 80 * MIB, mode))))
        .containsExactly("lvextend -l 20 vg/ext", "resize2fs /dev/vg/ext");
    assertThat(commands(system.plan(new Change.ExtendVolume(raw.uuid, 80 * MIB, mode))))
        .containsExactly("lvextend -l 20 vg/raw");
  }

  @Test
  void aVolumeIsDeletedImmediately() throws StorageException {
    var change = new Change.Delete(host.thick("a", 10).tagged(VolumeTags.MANAGED).uuid);
    assertThat(commands(system.plan(change))).containsExactly("lvremove -y vg/a");
    assertThat(apply(change).result()).isEqualTo(Result.DONE);
  }

  @Test
  void stripesAndCopiesAreCounted() throws StorageException {
    assertThat(LvmExtentRequirement.of(laidOut("striped", 3), 10))
        .isEqualTo(new LvmExtentRequirement(12, 12, 3));
    assertThat(LvmExtentRequirement.of(laidOut("raid1", 2), 10))
        .isEqualTo(new LvmExtentRequirement(10, 20, 2));
    assertThat(LvmExtentRequirement.of(laidOut("linear", 1), 10))
        .isEqualTo(new LvmExtentRequirement(10, 10, 1));
    assertThat(LvmExtentRequirement.of(laidOut("thin", 0), 10))
        .isEqualTo(new LvmExtentRequirement(10, 0, 0));
    assertThat(LvmExtentRequirement.of(laidOut("raid10", 4), 9))
        .isEqualTo(new LvmExtentRequirement(10, 20, 4));
    assertThat(LvmExtentRequirement.of(laidOut("raid5_ls", 4), 10))
        .isEqualTo(new LvmExtentRequirement(12, 16, 4));
    assertThat(LvmExtentRequirement.of(laidOut("raid6", 5), 10))
        .isEqualTo(new LvmExtentRequirement(12, 20, 5));
    assertThat(LvmExtentRequirement.layout(laidOut("raid6", 5))).isEqualTo(new RaidLayout(3, 2));
    assertThatThrownBy(() -> LvmExtentRequirement.of(laidOut("cache", 1), 10))
        .isInstanceOf(StorageException.Unsupported.class);
  }

  private static LogicalVolumeRow laidOut(String type, int stripes) {
    var segment =
        new LvmSegmentRow(
            new LvmReportRow(Map.of("segtype", type, "stripes", Integer.toString(stripes))));
    return new LogicalVolumeRow(
        new LvmReportRow(Map.of("lv_name", "v", "vg_name", "vg")), List.of(segment));
  }

  @Test
  void aPoolIsCreatedDirectlyOrOnSeparateDevices() throws StorageException {
    var whole = system.plan(pool(List.of("/dev/sda"), List.of()));
    assertThat(commands(whole))
        .containsExactly(
            "lvcreate -y --type thin-pool -l 100 --poolmetadatasize 4194304b -c 65536b -n p"
                + " --addtag lumeo.managed --addtag lumeo.run=ID vg /dev/sda");
    var parts = system.plan(pool(List.of("/dev/sda"), List.of("/dev/sdb")));
    assertThat(commands(parts))
        .containsExactly(
            "lvcreate -y -Wy -l 100 -n p --addtag lumeo.managed --addtag lumeo.run=ID vg /dev/sda",
            "lvcreate -y -Wy -l 1 -n lumeo-meta-BRIEF --addtag lumeo.managed --addtag lumeo.run=ID"
                + " vg /dev/sdb",
            "lvconvert -y --type thin-pool -c 65536b --poolmetadata vg/lumeo-meta-BRIEF vg/p",
            "lvchange --addtag lumeo.managed --addtag lumeo.run=ID vg/p");
    assertThat(system.apply(parts, ProgressMonitor.none()).result()).isEqualTo(Result.DONE);
    assertThat(host.named("p").kind).isEqualTo("thin-pool");
    assertThat(host.named("p").tags).contains(VolumeTags.MANAGED);
  }

  private static Change pool(List<String> data, List<String> metadata) {
    return new Change.CreateThinPool(
        SimulatedHost.GROUP_UUID, "p", 400 * MIB, null, null, data, metadata, null, NONE);
  }

  @Test
  void largePoolsGetLargerChunksAsLvmChoosesThem() throws StorageException {
    host.devices.put("/dev/big", 3L << 20);
    var plan =
        system.plan(
            new Change.CreateThinPool(
                SimulatedHost.GROUP_UUID,
                "p",
                1L << 40,
                null,
                null,
                List.of(),
                List.of(),
                "fast",
                NONE));
    assertThat(commands(plan).getFirst())
        .contains("--poolmetadatasize 134217728b -c 524288b --metadataprofile fast");
  }

  @Test
  void poolsGrowTheirDataAndTheirMetadata() throws StorageException {
    var pool = host.pool("pool", 200);
    assertThat(commands(system.plan(new Change.ExtendPoolData(pool.uuid, 1000 * MIB))))
        .containsExactly("lvextend -l 250 vg/pool");
    var metadata = system.plan(new Change.ExtendPoolMetadata(pool.uuid, 33 * MIB));
    assertThat(commands(metadata)).containsExactly("lvextend --poolmetadatasize 37748736b vg/pool");
    assertThat(metadata.expected()).anyMatch(line -> line.contains("for the metadata spare"));
    assertThat(system.apply(metadata, ProgressMonitor.none()).result()).isEqualTo(Result.DONE);
    assertThat(apply(new Change.ExtendPoolMetadata(pool.uuid, 33 * MIB)).result())
        .isEqualTo(Result.UNCHANGED);
    assertThat(apply(new Change.ExtendPoolData(pool.uuid, 800 * MIB)).result())
        .isEqualTo(Result.UNCHANGED);
  }

  @Test
  void predictsImpliedMetadataGrowth() throws StorageException {
    host.devices.put("/dev/big", 10_000L);
    var pool = host.pool("pool", 200);
    pool.metadataExtents = 1;
    var plan = system.plan(new Change.ExtendPoolData(pool.uuid, 9L << 30));
    assertThat(plan.expected())
        .contains("vg: 2104 extents will be allocated")
        .contains("vg: 5 more extents for the metadata and its spare, which LVM also extends");
  }

  @Test
  void aPoolExtendsItselfByAProfileOrNever() throws StorageException {
    var pool = host.pool("pool", 200);
    var on =
        system.plan(
            Change.SetProperties.of(
                pool.uuid,
                PropertyTable.AUTO_EXTEND,
                AutoExtend.of(new AutoExtendRule(70, 20, true, 900 * MIB))));
    assertThat(commands(on))
        .containsExactly(
            "tee /etc/lvm/profile/lumeo-70-20.profile",
            "lvchange --metadataprofile lumeo-70-20 vg/pool",
            "lvchange --monitor y vg/pool");
    assertThat(on.notes()).anyMatch(note -> note.startsWith("LVM cannot enforce a maximum"));
    var outcome = system.apply(on, ProgressMonitor.none());
    assertThat(outcome.result()).isEqualTo(Result.DONE);
    assertThat(outcome.effects()).noneMatch(effect -> effect.contains("autoextend"));
    assertThat(host.files.get("/etc/lvm/profile/lumeo-70-20.profile"))
        .contains("thin_pool_autoextend_threshold=70");
    assertThat(pool.monitored).isTrue();
    apply(Change.SetProperties.of(pool.uuid, PropertyTable.AUTO_EXTEND, new AutoExtend.Off()));
    assertThat(pool.profile).isEqualTo("lumeo-never");
  }

  @Test
  void aPoolIsRepairedOnceAndKeepsItsOldMetadata() throws StorageException {
    var pool = host.pool("pool", 200);
    pool.active = false;
    host.add("lvol0_pmspare", "spare", 4).hidden = true;
    var metadata = host.add("pool_tmeta", "linear", 4);
    metadata.hidden = true;
    metadata.active = false;
    var plan = system.plan(new Change.RepairPoolMetadata(pool.uuid));
    assertThat(commands(plan))
        .containsExactly(
            "lvchange -y -ay vg/pool_tmeta",
            "thin_dump --repair -o /var/lib/lumeo/vgcfg/vg.00000007.repair-pool-metadata.ID.xml"
                + " /dev/mapper/vg-pool_tmeta",
            "gzip -f /var/lib/lumeo/vgcfg/vg.00000007.repair-pool-metadata.ID.xml",
            "lvchange -an vg/pool_tmeta",
            "lvconvert --repair vg/pool",
            "lvchange --addtag lumeo.repaired --addtag lumeo.run=ID vg/pool_meta0");
    assertThat(system.apply(plan, ProgressMonitor.none()).result()).isEqualTo(Result.DONE);
    assertThat(host.named("pool_meta0").tags).contains(VolumeTags.REPAIRED);
    assertThatThrownBy(() -> system.plan(new Change.RepairPoolMetadata(pool.uuid)))
        .isInstanceOf(StorageException.Refused.class);
  }

  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true", "false, false"})
  void aRollbackTakesTheSalvageMarkOfItsSnapshot(boolean isSalvaged, boolean keepsSnapshot)
      throws StorageException {
    host.pool("pool", 200);
    var home = host.thin("home", "pool", 100);
    var snap = host.thin("snap", "pool", 100).tagged(VolumeTags.MANAGED).of("home");
    (isSalvaged ? snap : home).tags.add(VolumeTags.SALVAGED);

    var plan = system.plan(new Change.RollBack(home.uuid, snap.uuid, keepsSnapshot, "before"));

    assertThat(system.apply(plan, ProgressMonitor.none()).result()).isEqualTo(Result.DONE);
    assertThat(host.named("home").tags.contains(VolumeTags.SALVAGED)).isEqualTo(isSalvaged);
    assertThat(host.named("before").tags.contains(VolumeTags.SALVAGED)).isEqualTo(!isSalvaged);
  }

  @Test
  void aThinRollbackReplacesTheVolumeAndKeepsItsIdentity() throws StorageException {
    host.pool("pool", 200);
    var home = host.thin("home", "pool", 100);
    var snap = host.thin("snap", "pool", 100).tagged(VolumeTags.MANAGED, "lumeo.policy=p");
    snap.origin = "home";
    snap.skip = true;
    var plan = system.plan(new Change.RollBack(home.uuid, snap.uuid, true, "before"));
    assertThat(commands(plan))
        .containsExactly(
            "lvcreate -s -ky -pr -n before --addtag lumeo.managed --addtag lumeo.origin=%s --addtag lumeo.run=ID vg/home"
                .formatted(home.uuid),
            "lvchange --addtag lumeo.origin=%s vg/snap".formatted(home.uuid),
            "lvcreate -s -ky -n lumeo-rollback-BRIEF --addtag lumeo.created=1700000000 --addtag lumeo.id=%s --addtag lumeo.run=ID vg/snap"
                .formatted(home.uuid),
            "lvremove -y vg/home",
            "lvrename vg lumeo-rollback-BRIEF home",
            "lvchange -kn vg/home",
            "lvchange -ay -K vg/home");
    assertThat(system.apply(plan, ProgressMonitor.none()).result()).isEqualTo(Result.DONE);
    assertThat(host.named("snap").tags).contains("lumeo.policy=p");
    var after = system.basicInventory();
    assertThat(after.nameOf(home.uuid)).contains("vg/home");
    assertThat(after.volume(home.uuid).orElseThrow().origin()).isNull();
    assertThat(after.snapshotsOf(home.uuid))
        .extracting(one -> after.nameOf(one))
        .containsExactly("vg/snap", "vg/before");
  }

  @Test
  void aMergeIntoAnOpenOriginIsDelayedAndCanBeCompleted() throws StorageException {
    var data = host.thick("data", 50).with("ext4", "/srv");
    var snap = host.classic("snap", "data", 11);
    var plan = system.plan(new Change.RollBack(data.uuid, snap.uuid, false, "before"));
    assertThat(commands(plan).getFirst()).startsWith("lvcreate -s -l 11 -n before");
    var outcome = system.apply(plan, ProgressMonitor.none());
    assertThat(outcome.result()).isEqualTo(Result.DELAYED);
    assertThat(outcome.pending())
        .containsExactly(
            "the merge into vg/data waits until vg/data is not in use: unmount it, then run:"
                + " activate-volume vg/data");
    assertThatThrownBy(() -> apply(new Change.Activate(data.uuid, true)))
        .isInstanceOf(StorageException.Busy.class);
    data.mount = "";
    data.open = false;
    var completion = system.plan(new Change.Activate(data.uuid, true));
    assertThat(commands(completion))
        .containsExactly("lvchange --refresh vg/data", "lvpoll --polloperation merge -i 1 vg/data");
    assertThat(system.apply(completion, ProgressMonitor.none()).result()).isEqualTo(Result.DONE);
    assertThat(host.find("snap")).isEmpty();
  }

  @Test
  void aSnapshotThatWasMadeWritableInTheTrashIsNotPurged() throws StorageException {
    host.pool("pool", 200);
    var old = host.thin("old", "pool", 10).tagged(VolumeTags.MANAGED);
    old.readOnly = true;
    apply(new Change.Trash(old.uuid, Duration.ZERO));
    old.readOnly = false;

    for (var removal : List.of(new Change.Purge(old.uuid), new Change.Delete(old.uuid, true))) {
      assertThatThrownBy(() -> apply(removal)).hasMessageContaining("made writable in the trash");
    }
    apply(new Change.RestoreFromTrash(old.uuid));
    assertThat(old.tags).containsExactly(VolumeTags.MANAGED);
  }

  @Test
  void theTrashRestoresAndExpiresVolumes() throws StorageException {
    host.pool("pool", 200);
    var old = host.thin("old", "pool", 10).tagged(VolumeTags.MANAGED, "a=b");
    var plan = system.plan(new Change.Trash(old.uuid, Duration.ofHours(1)));
    assertThat(commands(plan))
        .containsExactly(
            "lvchange --addtag lumeo.trash-until=1772370000 --addtag lumeo.trash=old vg/old",
            "lvrename vg old lumeo-trash-BRIEF-old",
            "lvchange -an vg/lumeo-trash-BRIEF-old");
    system.apply(plan, ProgressMonitor.none());
    assertThat(old.active).isFalse();
    assertThat(apply(new Change.Trash(old.uuid, Duration.ofHours(1))).result())
        .isEqualTo(Result.UNCHANGED);
    assertThat(commands(system.plan(new Change.Trash(old.uuid, Duration.ofMinutes(1)))))
        .as("it may leave the trash sooner")
        .containsExactly(
            "lvchange --deltag lumeo.trash-until=1772370000 --addtag lumeo.trash-until=1772366460 vg/"
                + old.name);
    assertThat(apply(new Change.RestoreFromTrash(old.uuid)).result()).isEqualTo(Result.DONE);
    assertThat(old.name).isEqualTo("old");
    assertThat(old.tags).containsExactlyInAnyOrder(VolumeTags.MANAGED, "a=b");
    assertThat(old.active).isTrue();
    apply(new Change.Trash(old.uuid, Duration.ZERO));
    var purge = system.plan(new Change.Purge(old.uuid));
    assertThat(commands(purge)).containsExactly("lvremove -y vg/" + old.name);
    assertThat(purge.preconditions()).anyMatch(line -> line.contains(VolumeTags.MANAGED));
    assertThat(system.apply(purge, ProgressMonitor.none()).result()).isEqualTo(Result.DONE);
    assertThat(host.volumes).doesNotContainKey(old.uuid);
  }

  @Test
  void aPurgeRechecksNameAndTags() throws StorageException {
    var old = host.thick("lumeo-trash-x", 10);
    old.tagged(VolumeTags.MANAGED, VolumeTags.trash("x"), VolumeTags.trashUntil(NOW));
    var plan = system.plan(new Change.Purge(old.uuid));
    // The tag is removed during the backup, after validation.
    var racing =
        new CommandInterceptor(host, "vgcfgbackup", () -> old.tags.remove(VolumeTags.MANAGED));
    var other =
        new LvmStorageSystem(
            "host",
            racing,
            directory,
            LvmDriverConfig.defaults(),
            InstantSource.fixed(NOW),
            new Random(1));
    assertThatThrownBy(() -> other.apply(plan, ProgressMonitor.none()))
        .isInstanceOf(StorageException.Refused.class)
        .hasMessageContaining("precondition no longer holds");
    assertThat(host.volumes).containsKey(old.uuid);
    assertThat(other.recovery().unfinishedPlans()).isEmpty();
  }

  @Test
  void aLateHoldPreventsRemoval() throws StorageException {
    var old = host.thick("lumeo-trash-x", 10);
    old.tagged(VolumeTags.MANAGED, VolumeTags.trash("x"), VolumeTags.trashUntil(NOW));
    var plan = system.plan(new Change.Purge(old.uuid));
    host.files.clear();
    var racing = new CommandInterceptor(host, "vgcfgbackup", () -> old.tags.add("lumeo.hold=ann"));
    assertThatThrownBy(() -> another(racing).apply(plan, ProgressMonitor.none()))
        .isInstanceOf(StorageException.Refused.class)
        .hasMessageContaining("and no others");
    assertThat(host.volumes).containsKey(old.uuid);
  }

  /// An agent's probe opens each volume briefly.
  @Test
  void waitsForABrieflyOpenVolume() throws StorageException {
    var old = host.thick("old", 10).tagged(VolumeTags.MANAGED);
    var plan = system.plan(new Change.Trash(old.uuid, Duration.ofHours(1)));
    var looks = new AtomicInteger();
    var looking =
        new CommandInterceptor(
            new CommandInterceptor(host, "lvrename", () -> looks.set(3)),
            "fullreport",
            () -> old.open = looks.getAndDecrement() > 0);
    assertThat(another(looking).apply(plan, ProgressMonitor.none()).result())
        .isEqualTo(Result.DONE);
    assertThat(old.active).isFalse();
  }

  private LvmStorageSystem another(CommandRunner commands) {
    return new LvmStorageSystem(
        "host",
        commands,
        directory,
        LvmDriverConfig.defaults(),
        InstantSource.fixed(NOW),
        new Random(1));
  }

  /// A thin volume is created between LVM's report and the kernel query.
  @Test
  void retriesAnInconsistentScan() throws StorageException {
    var pool = host.pool("p", 100);
    var status = "vg-p-tpool: 0 819200 thin-pool %d 112/1024 0/6400 - rw discard_passdown - 256\n";
    host.statuses = status.formatted(2);
    var overtaken = new CommandInterceptor(host, "status", () -> pool.transaction = 2);
    var plan = another(overtaken).plan(new Change.CreateVolume(pool.uuid, "new", 40 * MIB, NONE));
    assertThat(plan.steps()).isNotEmpty();
  }

  @Test
  void volumeGroupWithoutThinPoolsIsRestoredFromBackup() throws StorageException {
    var data = host.thick("data", 10);
    data.active = false;
    var text = host.backupText();
    host.volumes.remove(data.uuid);
    host.files.put("/var/lib/lumeo/vgcfg/b.vg", text);
    var plan = system.plan(new Change.RestoreGroupMetadata(SimulatedHost.GROUP_UUID, "b.vg"));
    assertThat(commands(plan)).containsExactly("vgcfgrestore -f /var/lib/lumeo/vgcfg/b.vg vg");
    assertThat(plan.expected()).contains("restored as inactive: data");
  }

  @Test
  void tagsNamesAndDiscardsAreChangedOnlyWhereTheyDiffer() throws StorageException {
    var pool = host.pool("pool", 100);
    var data = host.thick("data", 10).tagged("old", "both");
    var tags =
        system.plan(
            new Change.SetTags(
                data.uuid,
                new TreeSet<>(Set.of("new", "both")),
                new TreeSet<>(Set.of("old", "never"))));
    assertThat(commands(tags)).containsExactly("lvchange --deltag old --addtag new vg/data");
    assertThat(tags.steps().getLast().undo())
        .endsWith("--deltag", "new", "--addtag", "old", "vg/data");
    system.apply(tags, ProgressMonitor.none());
    assertThat(data.tags).containsExactly("both", "new");
    assertThat(apply(new Change.SetTags(data.uuid, new TreeSet<>(Set.of("new")), NONE)).result())
        .isEqualTo(Result.UNCHANGED);
    assertThat(apply(new Change.Rename(data.uuid, "data")).result()).isEqualTo(Result.UNCHANGED);
    assertThat(
            apply(Change.SetProperties.of(pool.uuid, PropertyTable.DISCARD, DiscardPolicy.PASSDOWN))
                .result())
        .isEqualTo(Result.UNCHANGED);
    assertThat(
            commands(
                system.plan(
                    Change.SetProperties.of(
                        pool.uuid, PropertyTable.DISCARD, DiscardPolicy.NOPASSDOWN))))
        .containsExactly("lvchange --discards nopassdown vg/pool");
    assertThat(apply(new Change.AddDevices(SimulatedHost.GROUP_UUID, List.of("/dev/sda"))).result())
        .isEqualTo(Result.UNCHANGED);
  }

  @Test
  void aDeviceIsAddedByTheNameThatLvmHasForIt() throws StorageException {
    host.withBlankDevice("/dev/sdq").links.put("/dev/disk/by-id/spare", "/dev/sdq");
    var add = new Change.AddDevices(SimulatedHost.GROUP_UUID, List.of("/dev/disk/by-id/spare"));
    assertThat(commands(system.plan(add))).containsExactly("vgextend vg /dev/sdq");
    assertThat(apply(add).result()).isEqualTo(Result.DONE);
    assertThat(apply(add).result()).isEqualTo(Result.UNCHANGED);
  }

  @Test
  void rejectsAStalePlan() throws StorageException {
    var data = host.thick("data", 10);
    var plan = system.plan(new Change.Rename(data.uuid, "other"));
    host.sequence++;
    assertThatThrownBy(() -> system.apply(plan, ProgressMonitor.none()))
        .isInstanceOf(StorageException.StalePlan.class)
        .hasMessageContaining("sequence 8");
    host.sequence--;
    var forged =
        new Plan(
            plan.id(),
            plan.system(),
            plan.change(),
            plan.pool(),
            plan.sequence(),
            List.of(),
            List.of(new Plan.Step("", List.of("rm", "-rf", "/"), List.of())),
            List.of(),
            List.of());
    assertThatThrownBy(() -> system.apply(forged, ProgressMonitor.none()))
        .isInstanceOf(StorageException.StalePlan.class);
    assertThat(host.programs).doesNotContain("rm");
    var elsewhere =
        new Plan(
            plan.id(),
            "other",
            plan.change(),
            plan.pool(),
            plan.sequence(),
            List.of(),
            plan.steps(),
            List.of(),
            List.of());
    assertThatThrownBy(() -> system.apply(elsewhere, ProgressMonitor.none()))
        .isInstanceOf(StorageException.NotFound.class);
  }

  @Test
  void aCancelledPlanStopsAndRollsBack() throws StorageException {
    host.pool("pool", 200);
    var old = host.thin("old", "pool", 10).tagged(VolumeTags.MANAGED);
    var plan = system.plan(new Change.Trash(old.uuid, Duration.ofHours(1)));
    assertThatThrownBy(() -> system.apply(plan, new CancellingProgress("rename")))
        .isInstanceOf(StorageException.Cancelled.class);
    assertThat(old.tags).containsExactly(VolumeTags.MANAGED);
    assertThat(system.recovery().unfinishedPlans()).isEmpty();

    var data = host.thick("data", 10).with("ext4", "/srv");
    var growth = system.plan(extend(data, 80));
    assertThatThrownBy(() -> system.apply(growth, new CancellingProgress("grow the file system")))
        .isInstanceOf(StorageException.Cancelled.class)
        .hasMessageContaining("cannot be rolled back");
    assertThat(system.recovery().unfinishedPlans()).hasSize(1);
    assertThat(
            system
                .recovery()
                .resume(system.recovery().unfinishedPlans().getFirst(), ProgressMonitor.none())
                .result())
        .isEqualTo(Result.DONE);
    assertThat(data.contentBytes).isEqualTo(80 * MIB);
  }

  @Test
  void aReversiblePartialPlanIsRolledBack() throws StorageException {
    host.pool("pool", 200);
    var old = host.thin("old", "pool", 10).tagged(VolumeTags.MANAGED);
    breakBefore("old, lumeo-trash-", new Change.Trash(old.uuid, Duration.ofHours(1)));
    assertThat(old.tags).hasSize(3);

    var outcome =
        system
            .recovery()
            .undo(system.recovery().unfinishedPlans().getFirst(), ProgressMonitor.none());

    assertThat(outcome.result()).isEqualTo(Result.UNDONE);
    assertThat(outcome.effects()).containsExactly("the plan was rolled back");
    assertThat(old.tags).containsExactly(VolumeTags.MANAGED);
    assertThat(system.recovery().unfinishedPlans()).isEmpty();
  }

  /// The user has kept writing since, and a merge would lose those writes.
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRollbackInterruptedBeforeCommitIsUndone(boolean inUse) throws StorageException {
    host.pool("pool", 200);
    var home = host.thin("home", "pool", 100);
    var monday = host.thin("monday", "pool", 100).tagged(VolumeTags.MANAGED).of("home");
    home.open = inUse;
    breakBefore(
        inUse ? "--merge" : "-y", new Change.RollBack(home.uuid, monday.uuid, true, "safety"));
    assertThat(host.find("safety")).isPresent();

    var outcome =
        system
            .recovery()
            .resume(system.recovery().unfinishedPlans().getFirst(), ProgressMonitor.none());

    assertThat(outcome.result()).isEqualTo(Result.UNDONE);
    assertThat(host.named("monday").uuid).isEqualTo(monday.uuid);
    assertThat(host.find("safety")).isEmpty();
    assertThat(home.merging).isFalse();
    assertThat(system.recovery().unfinishedPlans()).isEmpty();
  }

  @Test
  void aSecondRollbackIsRefusedUntilTheInterruptedOneIsUndone() throws StorageException {
    host.pool("pool", 200);
    var home = host.thin("home", "pool", 100);
    var monday = host.thin("monday", "pool", 100).tagged(VolumeTags.MANAGED).of("home");
    breakBefore("-y", new Change.RollBack(home.uuid, monday.uuid, true, null));
    var again = new Change.RollBack(home.uuid, monday.uuid, true, "safety");

    assertThatThrownBy(() -> apply(again)).hasMessageContaining("interrupted rollback");
    assertThat(host.named("home")).isSameAs(home);

    system.recovery().undo(system.recovery().unfinishedPlans().getFirst(), ProgressMonitor.none());
    apply(again);
    assertThat(host.named("home")).isNotSameAs(home);
  }

  @Test
  void theSafetySnapshotSurvivesIfACrashedRollbackIsCompletedByHand() throws StorageException {
    host.pool("pool", 200);
    var home = host.thin("home", "pool", 100);
    var monday = host.thin("monday", "pool", 100).tagged(VolumeTags.MANAGED).of("home");
    breakBefore("-y", new Change.RollBack(home.uuid, monday.uuid, true, "safety"));
    host.volumes.remove(home.uuid); // lvremove has outlived the process
    List.copyOf(host.volumes.values()).getLast().called("home");

    var outcome =
        system
            .recovery()
            .resume(system.recovery().unfinishedPlans().getFirst(), ProgressMonitor.none());

    assertThat(host.find("safety")).isPresent();
    assertThat(outcome.result()).isEqualTo(Result.DONE);
    assertThat(host.named("home").skip).isFalse();
  }

  @Test
  void anIrreversiblePartialPlanCanOnlyBeFinished() throws StorageException {
    var data = host.thick("data", 10).with("ext4", "/srv");
    breakBefore("resize2fs", extend(data, 80));
    var half = system.recovery().unfinishedPlans().getFirst();

    assertThatThrownBy(() -> system.recovery().undo(half, ProgressMonitor.none()))
        .isInstanceOf(StorageException.Refused.class)
        .hasMessageContaining("'extend vg/data to 80 MiB' is irreversible; finish the plan");
    assertThat(system.recovery().resume(half, ProgressMonitor.none()).result())
        .isEqualTo(Result.DONE);
    assertThatThrownBy(() -> system.recovery().undo(half, ProgressMonitor.none()))
        .isInstanceOf(StorageException.Refused.class)
        .hasMessageContaining("nothing to roll back");
  }

  /// Lets the process die right before that command of the change's plan.
  private void breakBefore(String word, Change change) throws StorageException {
    host.beforeEachChange(arguments -> {
      if (arguments.toString().contains(word)) {
        throw new SimulatedHost.SimulatedCrash();
      }
    });
    var plan = system.plan(change);
    assertThatThrownBy(() -> system.apply(plan, ProgressMonitor.none()))
        .isInstanceOf(SimulatedHost.SimulatedCrash.class);
    host.beforeEachChange(arguments -> {});
  }

  @Test
  void anotherProcessThatChangesTheGroupIsNotDisturbed() throws Exception {
    var data = host.thick("data", 10);
    var plan = system.plan(new Change.Rename(data.uuid, "other"));
    var others =
        new PoolLockManager(directory.resolve("locks/host"))
            .acquire(SimulatedHost.GROUP_UUID, "vg");
    var waiting = new FutureTask<>(() -> system.apply(plan, ProgressMonitor.none()));
    var waiter = Thread.ofVirtual().start(waiting);
    while (waiter.isAlive() && waiter.getState() != Thread.State.TIMED_WAITING) {
      Thread.onSpinWait();
    }
    assertThat(host.find("other")).isEmpty();
    others.close();
    assertThat(waiting.get().result()).isEqualTo(Result.DONE);
  }

  @Test
  void aHostWhoseKernelHangsGetsNoMoreChangesUntilItAnswers() throws StorageException {
    var data = host.thick("data", 10);
    var plan = system.plan(new Change.Rename(data.uuid, "other"));
    host.inject(SimulatedHost.InjectedFault.HANGS_IN_THE_KERNEL, 4);
    assertThatThrownBy(() -> system.apply(plan, ProgressMonitor.none()))
        .isInstanceOf(StorageException.TimedOut.class);
    assertThatThrownBy(() -> system.apply(plan, ProgressMonitor.none()))
        .isInstanceOf(StorageException.Unavailable.class)
        .hasMessageContaining("hung in the kernel");
    system.inventory();
    assertThat(system.apply(plan, ProgressMonitor.none()).result()).isEqualTo(Result.DONE);
  }

  @Test
  void prunesExpiredBackups() throws StorageException {
    for (int i = 0; i < 60; i++) {
      var id = PlanId.generate(NOW.minus(Duration.ofDays(40 + i)), new Random(i));
      host.files.put(
          "/var/lib/lumeo/vgcfg/" + new LvmMetadataBackupName("vg", i, "rename", id).fileName(),
          "old");
    }
    host.files.put("/var/lib/lumeo/vgcfg/notes.txt", "mine");
    var outcome = apply(new Change.Rename(host.thick("data", 10).uuid, "other"));
    assertThat(outcome.effects()).contains("11 old backups of vg removed");
    assertThat(host.files).hasSize(51).containsKey("/var/lib/lumeo/vgcfg/notes.txt");
  }

  /// Stops a plan before the step whose title begins so.
  private static final class CancellingProgress implements ProgressMonitor {
    private final String title;
    private boolean cancelled;

    CancellingProgress(String title) {
      this.title = title;
    }

    @Override
    public void report(String what, long done, long total) {
      cancelled = what.startsWith(title);
    }

    @Override
    public boolean isCancelled() {
      return cancelled;
    }
  }
}
