package io.lumeo.lvm.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Busy;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.block.StorageException.Unsupported;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.lvm.LvmStorageSystem;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.lvm.SimulatedHost.LogicalVolume;
import io.lumeo.lvm.inventory.LvmConfValues;
import io.lumeo.lvm.inventory.LvmHostState;
import io.lumeo.lvm.report.LvmReport;
import io.lumeo.lvm.report.LvmReportParser;
import io.lumeo.lvm.report.UnreadableReportException;
import io.lumeo.storage.Pool.AutoExtendRule;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.FileSystemResize;
import io.lumeo.storage.plan.Change.StoreSize;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.DiscardPolicy;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.VolumeSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/// A table of rejected changes, each with its host state and expected message. None may modify the
/// host.
class LvmChangeValidatorTest {
  private static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");
  private static final long MIB = 1 << 20;
  private static final String KEY = "/etc/cryptsetup-keys.d/a.key";

  /// One line of the table.
  private record RejectionCase(
      String name,
      Function<SimulatedHost, Change> asksFor,
      Class<? extends StorageException> failure,
      String sentence) {}

  private final List<RejectionCase> guards = new ArrayList<>();

  private void guard(
      String name,
      Class<? extends StorageException> failure,
      String sentence,
      Function<SimulatedHost, Change> asksFor) {
    guards.add(new RejectionCase(name, asksFor, failure, sentence));
  }

  @TestFactory
  Stream<DynamicTest> eachGuardRefusesWithItsSentence() {
    groups();
    names();
    snapshots();
    thinPools();
    growth();
    removal();
    restores();
    encryption();
    return guards.stream().map(guard -> DynamicTest.dynamicTest(guard.name(), () -> check(guard)));
  }

  private void encryption() {
    guard(
        "nothingIsEncryptedWithoutItsTool",
        Unsupported.class,
        "cryptsetup is not installed",
        h -> {
          h.missingTools.add("cryptsetup");
          return encrypted(40 * MIB, KEY);
        });
    guard(
        "nothingIsEncryptedWithAKeyThatIsNotThere",
        NotFound.class,
        KEY + " on simulated is missing or empty",
        h -> {
          h.missingKeys.add(KEY);
          return encrypted(40 * MIB, KEY);
        });
    guard(
        "anEncryptedVolumeIsLargerThanItsHeader",
        Refused.class,
        "larger than its 16 MiB header",
        h -> encrypted(16 * MIB, KEY));
    for (var path : List.of("key", "/etc/../key", "/etc/my key", "-")) {
      guard("noKeyIsIn " + path, Refused.class, "invalid key file", h -> encrypted(40 * MIB, path));
    }
    guard(
        "whatIsNotEncryptedIsNotUnlocked",
        Refused.class,
        "is not encrypted",
        h -> new Change.Unlock(h.thick("a", 10).with("ext4", "").uuid, KEY));
    guard(
        "nothingIsUnlockedWithAKeyThatNobodyKnowsOf",
        Refused.class,
        "specify it once with --key-file FILE",
        h -> new Change.Unlock(h.thick("a", 10).with("crypto_LUKS", "").uuid, null));
    guard(
        "whatIsInactiveIsNotUnlocked",
        Refused.class,
        "activate it first",
        h -> {
          var a = h.thick("a", 10).with("crypto_LUKS", "");
          a.active = false;
          return new Change.Unlock(a.uuid, KEY);
        });
    guard(
        "whatIsUnlockedIsNotDeactivated",
        Busy.class,
        "unmount it and lock it: lock-volume vg/a",
        h ->
            new Change.Activate(
                h.thick("a", 10).encrypted("", "").tagged(VolumeTags.keyFile(KEY)).uuid, false));
    guard(
        "whatIsMountedIsNotLocked",
        Busy.class,
        "is mounted at /a",
        h -> new Change.Lock(h.thick("a", 10).encrypted("ext4", "/a").uuid));
  }

  private static Change encrypted(long bytes, String keyFile) {
    return new Change.CreateVolume(
        SimulatedHost.GROUP_UUID, "new", bytes, none(), keyFile, null, VolumeSettings.NONE);
  }

  private void check(RejectionCase guard) {
    var host = new SimulatedHost();
    var change = guard.asksFor().apply(host);
    var before = host.shape();
    assertThatThrownBy(() -> plan(host, change))
        .isInstanceOf(guard.failure())
        .hasMessageContaining(guard.sentence())
        .satisfies(e -> assertThat(e.getMessage()).doesNotContain("\n").hasSizeLessThan(300));
    assertThat(host.changes).isEmpty();
    assertThat(host.shape()).isEqualTo(before);
  }

  private static Plan plan(SimulatedHost host, Change change) throws StorageException {
    return new LvmStorageSystem(
            "host",
            host,
            Path.of("/nowhere/that/is/used"),
            LvmDriverConfig.defaults(),
            InstantSource.fixed(NOW),
            new Random(1))
        .plan(change);
  }

  private void groups() {
    guard(
        "anExportedGroupIsNotChanged",
        Refused.class,
        "is exported",
        h -> {
          h.groupFields.put("vg_exported", "exported");
          return rename(h.thick("a", 1), "b");
        });
    guard(
        "aGroupWithoutAllItsDevicesIsNotChanged",
        Refused.class,
        "is missing 2 of its devices",
        h -> {
          h.groupFields.put("vg_missing_pv_count", "2");
          return rename(h.thick("a", 1), "b");
        });
    guard(
        "aSharedGroupIsNotChanged",
        Refused.class,
        "lvmlockd",
        h -> {
          h.groupFields.put("vg_lock_type", "sanlock");
          return rename(h.thick("a", 1), "b");
        });
    guard(
        "anotherHostsGroupIsNotChanged",
        Refused.class,
        "belongs to host other",
        h -> {
          h.groupFields.put("vg_systemid", "other");
          return rename(h.thick("a", 1), "b");
        });
    guard(
        "aReadOnlyGroupIsNotChanged",
        Refused.class,
        "read-only",
        h -> {
          h.groupFields.put("vg_attr", "rz--n-");
          return rename(h.thick("a", 1), "b");
        });
    guard(
        "aGroupWithAHostileNameIsNotChanged",
        Refused.class,
        "invalid volume group name",
        h -> {
          h.groupFields.put("vg_name", "vg;rm -rf /");
          return rename(h.thick("a", 1), "b");
        });
    guard(
        "whatIsNotThereIsNotChanged",
        NotFound.class,
        "volume nothing no longer exists",
        h -> new Change.Trash("nothing", Duration.ZERO));
    guard(
        "aDeviceWithSomethingOnItIsNotAdded",
        Refused.class,
        "contains a signature: ext4",
        h -> {
          var lv = h.thick("a", 1).with("ext4", "");
          return new Change.AddDevices(SimulatedHost.GROUP_UUID, List.of("/dev/vg/" + lv.name));
        });
    guard(
        "aDeviceThatIsNotThereIsNotAdded",
        NotFound.class,
        "/dev/sdz",
        h -> new Change.AddDevices(SimulatedHost.GROUP_UUID, List.of("/dev/sdz")));
    guard(
        "whatIsNoDeviceIsNotAdded",
        Refused.class,
        "invalid device path",
        h -> new Change.AddDevices(SimulatedHost.GROUP_UUID, List.of("--uuid")));
    guard(
        "devicesAreNotAddedToAPool",
        Refused.class,
        "not to a thin pool",
        h -> new Change.AddDevices(h.pool("p", 10).uuid, List.of()));
    guard(
        "aPoolOnForeignDevicesIsNotMade",
        Refused.class,
        "is not a device of volume group vg",
        h -> pool("p", 100 * MIB, null, null, List.of("/dev/sdz")));
  }

  private void names() {
    for (var bad :
        List.of(
            "-rf",
            "a b",
            "a/b",
            "..",
            "$(id)",
            "a;b",
            "a\nb",
            "snapshot1",
            "pvmove0",
            "x_tmeta",
            "my_rimage_0",
            "",
            "n".repeat(120),
            "-".repeat(3) + "x",
            "d" + "-".repeat(60))) {
      guard(
          "aVolumeIsNotCalled '" + bad.replace("\n", "\\n") + "'",
          Refused.class,
          "name",
          h -> new Change.CreateVolume(SimulatedHost.GROUP_UUID, bad, 4 * MIB, none()));
    }
    guard(
        "aNameIsNotTakenTwice",
        Refused.class,
        "volume 'vg/a' already exists",
        h -> {
          h.thick("a", 1);
          return new Change.CreateVolume(SimulatedHost.GROUP_UUID, "a", 4 * MIB, none());
        });
    for (var bad : List.of("a b", "@a", "a;b", "t".repeat(1025), "a,b", "ä")) {
      guard(
          "aTagIsNot '" + bad.substring(0, Math.min(9, bad.length())) + "'",
          Refused.class,
          "invalid tag",
          h -> new Change.SetTags(h.thick("a", 1).uuid, set(bad), none()));
    }
    for (var own :
        List.of(
            VolumeTags.MANAGED,
            "lumeo.run=x",
            "lumeo.trash=x",
            "lumeo.origin=x",
            VolumeTags.VERIFY)) {
      guard(
          "noOneClaims " + own,
          Refused.class,
          "reserved by Lumeo",
          h -> new Change.SetTags(h.thick("a", 1).uuid, set(own), none()));
      guard(
          "noOneTakesAway " + own,
          Refused.class,
          "reserved by Lumeo",
          h -> new Change.SetTags(h.thick("a", 1).uuid, none(), set(own)));
    }
  }

  private void snapshots() {
    guard(
        "aThinVolumeGetsNoClassicSnapshot",
        Refused.class,
        "omit the store size",
        h -> {
          h.pool("p", 100);
          return snapshot(h.thin("a", "p", 10), new StoreSize.OfOrigin(20));
        });
    guard(
        "aThickVolumeGetsNoSnapshotWithoutStore",
        Refused.class,
        "needs a store",
        h -> snapshot(h.thick("a", 10), null));
    guard(
        "aClassicSnapshotGetsNoSnapshot",
        Refused.class,
        "which LVM cannot snapshot",
        h -> {
          h.thick("a", 10);
          return snapshot(h.classic("s", "a", 3), new StoreSize.OfOrigin(20));
        });
    guard(
        "aPoolGetsNoSnapshot",
        Refused.class,
        "is a thin pool",
        h -> snapshot(h.pool("p", 10), null));
    guard(
        "aHiddenVolumeGetsNoSnapshot",
        Refused.class,
        "part of another volume",
        h -> {
          var lv = h.thick("a", 10);
          lv.hidden = true;
          return snapshot(lv, new StoreSize.OfOrigin(20));
        });
    guard(
        "aMergingOriginGetsNoSnapshot",
        Refused.class,
        "has a pending or running merge",
        h -> {
          var lv = h.thick("a", 10);
          lv.merging = true;
          return snapshot(lv, new StoreSize.OfOrigin(20));
        });
    guard(
        "aStoreThatDoesNotFitIsNotMade",
        OutOfSpace.class,
        "for this change, and",
        h -> snapshot(h.thick("a", 1900), new StoreSize.OfOrigin(50)));
    guard(
        "aThickVolumeIsNotCloned",
        Unsupported.class,
        "it is not thin",
        h -> new Change.CreateClone(h.thick("a", 10).uuid, "c", true, none()));
    guard(
        "anOverflowedSnapshotIsNotExtended",
        Refused.class,
        "content is permanently lost",
        h -> {
          h.thick("a", 10);
          var lv = h.classic("s", "a", 3);
          lv.invalid = true;
          return new Change.ExtendSnapshotStore(lv.uuid, 40 * MIB);
        });
    guard(
        "aStoreIsNotMadeSmaller",
        Refused.class,
        "cannot be shrunk",
        h -> {
          h.thick("a", 10);
          return new Change.ExtendSnapshotStore(h.classic("s", "a", 3).uuid, 4 * MIB);
        });
    guard(
        "whatHasNoStoreHasNoneExtended",
        Refused.class,
        "has no store",
        h -> new Change.ExtendSnapshotStore(h.thick("a", 10).uuid, 400 * MIB));
    guard(
        "anOverflowedSnapshotIsNotMerged",
        Refused.class,
        "content is permanently lost",
        h -> {
          var a = h.thick("a", 10);
          var lv = h.classic("s", "a", 3);
          lv.invalid = true;
          return new Change.RollBack(a.uuid, lv.uuid, false, null);
        });
    guard(
        "anOpenSnapshotIsNotMerged",
        Busy.class,
        "vg/s is in use",
        h -> {
          var a = h.thick("a", 10);
          var lv = h.classic("s", "a", 3);
          lv.open = true;
          return new Change.RollBack(a.uuid, lv.uuid, false, null);
        });
    guard(
        "aStrangersSnapshotIsNotMerged",
        Refused.class,
        "not known to be a snapshot",
        h -> {
          var a = h.thick("a", 10);
          h.thick("b", 10);
          return new Change.RollBack(a.uuid, h.classic("s", "b", 3).uuid, false, null);
        });
    guard(
        "aVolumeInUseIsNotReplaced",
        Busy.class,
        "vg/a is in use",
        h -> {
          h.pool("p", 100);
          var a = h.thin("a", "p", 10).with("ext4", "/a");
          var s = h.thin("s", "p", 10).tagged(VolumeTags.origin(a.uuid));
          return new Change.RollBack(a.uuid, s.uuid, false, null);
        });
    guard(
        "aClassicSnapshotIsNotKeptThroughAMerge",
        Refused.class,
        "the merge consumes it",
        h -> {
          var a = h.thick("a", 10);
          return new Change.RollBack(a.uuid, h.classic("s", "a", 3).uuid, true, null);
        });
    guard(
        "whatIsInTheTrashIsNotRolledBack",
        Refused.class,
        "home is in the trash",
        h -> {
          h.pool("p", 100);
          var a = h.thin("a", "p", 10).tagged(VolumeTags.MANAGED, VolumeTags.trash("home"));
          var s = h.thin("s", "p", 10).of("a");
          return new Change.RollBack(a.uuid, s.uuid, false, null);
        });
    guard(
        "aSecondMergeIsNotBegun",
        Refused.class,
        "has a pending or running merge",
        h -> {
          var a = h.thick("a", 10);
          a.merging = true;
          return new Change.RollBack(a.uuid, h.classic("s", "a", 3).uuid, false, null);
        });
  }

  private void thinPools() {
    guard(
        "noSnapshotAboveTheDataThreshold",
        OutOfSpace.class,
        "threshold of 70 %",
        h -> {
          h.threshold = 70;
          h.pool("p", 100).data = "70.5";
          return snapshot(h.thin("a", "p", 10), null);
        });
    guard(
        "noSnapshotInAFullPool",
        OutOfSpace.class,
        "vg/p is out of data space",
        h -> {
          h.pool("p", 100).data = "100.00";
          return snapshot(h.thin("a", "p", 10), null);
        });
    guard(
        "noSnapshotInAPoolOutOfData",
        OutOfSpace.class,
        "vg/p is out of data space",
        h -> {
          h.pool("p", 100).health = "out_of_data";
          return snapshot(h.thin("a", "p", 10), null);
        });
    guard(
        "noSnapshotWithLessThanAQuarterOfTheMetadataFree",
        OutOfSpace.class,
        "metadata",
        h -> {
          h.pool("p", 100).metadata = "75.5";
          return snapshot(h.thin("a", "p", 10), null);
        });
    guard(
        "noVolumeInAPoolThatNeedsACheck",
        Refused.class,
        "must be checked",
        h -> {
          var p = h.pool("p", 100);
          p.checkNeeded = true;
          return new Change.CreateVolume(p.uuid, "v", 4 * MIB, none());
        });
    guard(
        "aFailedPoolIsNotExtended",
        Refused.class,
        "has failed",
        h -> {
          var p = h.pool("p", 100);
          p.health = "failed";
          return new Change.ExtendPoolData(p.uuid, 800 * MIB);
        });
    guard(
        "aPoolWithReadOnlyMetadataGetsNoMoreData",
        Refused.class,
        "is read-only",
        h -> {
          var p = h.pool("p", 100);
          p.health = "metadata_read_only";
          return new Change.ExtendPoolData(p.uuid, 800 * MIB);
        });
    guard(
        "aPoolIsNotLeftToAnLvmThatWatchesNothing",
        Refused.class,
        "monitoring is disabled",
        h -> {
          h.monitoring = false;
          return Change.SetProperties.of(
              h.pool("p", 100).uuid,
              PropertyTable.AUTO_EXTEND,
              AutoExtend.of(new AutoExtendRule(70, 20, true, null)));
        });
    guard(
        "aPoolWhoseTransactionIdIsNotLvmsIsNotChanged",
        Refused.class,
        "vg/p has transaction id 2, but LVM expects 1",
        h -> {
          var p = h.pool("p", 100);
          h.statuses =
              "vg-p-tpool: 0 819200 thin-pool 2 112/1024 0/6400 - rw discard_passdown queue_if_no_space - 256\n";
          return new Change.CreateVolume(p.uuid, "new", 40 * MIB, none());
        });
    guard(
        "anActivePoolIsNotRepaired",
        Refused.class,
        "vg/p is active",
        h -> new Change.RepairPoolMetadata(h.pool("p", 100).uuid));
    guard(
        "aPoolWithAnActiveVolumeIsNotRepaired",
        Refused.class,
        "vg/a is active",
        h -> {
          var p = h.pool("p", 100);
          p.active = false;
          h.thin("a", "p", 10);
          return new Change.RepairPoolMetadata(p.uuid);
        });
    guard(
        "aPoolIsNotRepairedTwice",
        Refused.class,
        "was repaired before",
        h -> {
          var p = h.pool("p", 100);
          p.active = false;
          h.thick("p_meta0", 4);
          return new Change.RepairPoolMetadata(p.uuid);
        });
    guard(
        "aPoolWithoutSpareIsNotRepaired",
        Refused.class,
        "no spare metadata volume large enough",
        h -> {
          var p = h.pool("p", 100);
          p.active = false;
          return new Change.RepairPoolMetadata(p.uuid);
        });
    guard(
        "aPoolIsNotMadeSmaller",
        Refused.class,
        "cannot be shrunk",
        h -> new Change.ExtendPoolData(h.pool("p", 100).uuid, 4 * MIB));
    guard(
        "metadataAreNotMadeSmaller",
        Refused.class,
        "cannot be shrunk",
        h -> new Change.ExtendPoolMetadata(h.pool("p", 100).uuid, 4 * MIB));
    guard(
        "metadataAreNotMadeLargerThanTheyCanBe",
        Refused.class,
        "15.8 GiB",
        h -> new Change.ExtendPoolMetadata(h.pool("p", 100).uuid, 17L << 30));
    guard(
        "aPoolIsNotExtendedIntoTheReserve",
        OutOfSpace.class,
        "for this change, and",
        h -> new Change.ExtendPoolData(h.pool("p", 1850).uuid, 1950 * 4 * MIB));
    guard(
        "aVolumeIsNoPool",
        Refused.class,
        "is not a thin pool",
        h -> new Change.ExtendPoolData(h.thick("a", 10).uuid, 800 * MIB));
    guard(
        "aChunkIsNot100KiB",
        Refused.class,
        "multiple of 64 KiB",
        h -> pool("p", 100 * MIB, null, 100L << 10, List.of()));
    guard(
        "metadataAreNot1MiB",
        Refused.class,
        "2 MiB and 15.8 GiB",
        h -> pool("p", 100 * MIB, MIB, null, List.of()));
    guard(
        "discardsAreNotTurnedOffInAnActivePool",
        Refused.class,
        "cannot turn discards on or off",
        h ->
            Change.SetProperties.of(
                h.pool("p", 100).uuid, PropertyTable.DISCARD, DiscardPolicy.IGNORE));
    guard(
        "aPoolDoesNotExtendItselfAt40Percent",
        Refused.class,
        "not 40 %",
        h ->
            Change.SetProperties.of(
                h.pool("p", 100).uuid,
                PropertyTable.AUTO_EXTEND,
                AutoExtend.of(new AutoExtendRule(40, 20, true, null))));
    guard(
        "aPoolIsNotDeactivatedAsAVolume",
        Refused.class,
        "is a thin pool",
        h -> new Change.Activate(h.pool("p", 100).uuid, false));
  }

  private void growth() {
    guard(
        "nothingIsMadeSmaller",
        Refused.class,
        "cannot be shrunk",
        h -> extend(h.thick("a", 10).with("ext4", "/a"), 4 * MIB));
    guard(
        "anActiveOriginOfAClassicSnapshotIsNotExtended",
        Refused.class,
        "while it is active",
        h -> {
          var a = h.thick("a", 10).with("ext4", "/a");
          h.classic("s", "a", 3);
          return extend(a, 80 * MIB);
        });
    for (var type : List.of("swap", "LVM2_member", "btrfs", "gpt", "ntfs")) {
      guard(
          "whatHolds " + type + " isNotGrown",
          Refused.class,
          "contains a " + type,
          h -> extend(h.thick("a", 10).with(type, ""), 80 * MIB));
    }
    guard(
        "whatIsLockedIsNotGrown",
        Refused.class,
        "encrypted and locked",
        h -> extend(h.thick("a", 10).with("crypto_LUKS", ""), 80 * MIB));
    guard(
        "whatAsksForAKeyThatNobodyKnowsOfIsNotGrown",
        Refused.class,
        "unlock-volume vg/a FILE",
        h -> extend(h.thick("a", 10).encrypted("ext4", "/a"), 80 * MIB));
    guard(
        "whatIsEncryptedIsNotExtendedWithoutItsTool",
        Unsupported.class,
        "install cryptsetup first",
        h -> {
          h.missingTools.add("cryptsetup");
          return extend(
              h.thick("a", 10).encrypted("xfs", "/a").tagged(VolumeTags.keyFile(KEY)), 80 * MIB);
        });
    guard(
        "whatHoldsNothingThatIsKnownIsNotGrown",
        Refused.class,
        "unrecognized data",
        h -> extend(h.thick("a", 10), 80 * MIB));
    guard(
        "anUnmountedXfsIsNotGrown",
        Refused.class,
        "can only grow while mounted",
        h -> extend(h.thick("a", 10).with("xfs", ""), 80 * MIB));
    guard(
        "aFileSystemThatIsMountedReadOnlyIsNotGrown",
        Refused.class,
        "is read-only; make it writable",
        h -> {
          var a = h.thick("a", 10).with("ext4", "/a");
          a.mountedReadOnly = true;
          return extend(a, 80 * MIB);
        });
    guard(
        "whatIsInactiveIsNotGrownBlindly",
        Refused.class,
        "cannot be probed",
        h -> {
          var a = h.thick("a", 10).with("ext4", "");
          a.active = false;
          return extend(a, 80 * MIB);
        });
    guard(
        "anXfsIsNotExtendedWithoutItsTool",
        Unsupported.class,
        "install xfsprogs first",
        h -> {
          h.missingTools.add("xfs_growfs");
          return extend(h.thick("a", 10).with("xfs", "/a"), 80 * MIB);
        });
    guard(
        "anExt4IsNotExtendedWithoutItsTool",
        Unsupported.class,
        "install e2fsprogs first",
        h -> {
          h.missingTools.add("resize2fs");
          return extend(h.thick("a", 10).with("ext4", "/a"), 80 * MIB);
        });
    guard(
        "aVolumeThatDoesNotFitIsNotExtended",
        OutOfSpace.class,
        "add a device of at least",
        h -> extend(h.thick("a", 10).with("ext4", "/a"), 8000 * MIB));
    guard(
        "contiguousVolumeIsNotExtendedPastAnother",
        OutOfSpace.class,
        "only 20 MiB of the required 40 MiB",
        h -> {
          var a = h.thick("a", 10).with("ext4", "/a");
          a.contiguous = true;
          h.thick("b", 10).place = 15;
          return extend(a, 80 * MIB);
        });
    guard(
        "aVolumeOfAnotherTypeIsNotExtended",
        Unsupported.class,
        "use lvextend",
        h -> {
          var a = h.thick("a", 10).with("ext4", "/a");
          a.kind = "cache";
          return extend(a, 80 * MIB);
        });
    guard(
        "aPoolIsNotExtendedAsAVolume",
        Refused.class,
        "is a thin pool",
        h -> extend(h.pool("p", 10), 80 * MIB));
    guard(
        "aClassicSnapshotIsNotExtendedAsAVolume",
        Refused.class,
        "its store",
        h -> {
          h.thick("a", 10);
          return extend(h.classic("s", "a", 3), 80 * MIB);
        });
    guard(
        "whatIsNotMountedIsNotTrimmed",
        Refused.class,
        "is not mounted",
        h -> new Change.Trim(h.thick("a", 10).with("ext4", "").uuid));
    guard(
        "whatIsMountedReadOnlyIsNotTrimmed",
        Refused.class,
        "mounted read-only",
        h -> {
          var a = h.thick("a", 10).with("ext4", "/a");
          a.mountedReadOnly = true;
          return new Change.Trim(a.uuid);
        });
    guard(
        "nothingIsTrimmedForAPoolThatIgnoresIt",
        Refused.class,
        "ignores discards",
        h -> {
          h.pool("p", 100).discards = "ignore";
          return new Change.Trim(h.thin("a", "p", 10).with("ext4", "/a").uuid);
        });
  }

  private void removal() {
    guard(
        "whatLumeoDidNotMakeIsNotRemoved",
        Refused.class,
        "was not created by Lumeo",
        h -> new Change.Trash(h.thick("a", 10).uuid, Duration.ofDays(1)));
    guard(
        "heldVolumeIsNotRemoved",
        Refused.class,
        "is held by anna",
        h ->
            new Change.Trash(
                h.thick("a", 10).tagged(VolumeTags.MANAGED, "lumeo.hold=anna").uuid,
                Duration.ofDays(1)));
    guard(
        "whatSomebodyHoldsIsNotUsedUp",
        Refused.class,
        "is held by anna",
        h -> {
          var a = h.thick("a", 10);
          var s = h.classic("s", "a", 3).tagged("lumeo.hold=anna");
          return new Change.RollBack(a.uuid, s.uuid, false, null);
        });
    guard(
        "whatSomebodyHoldsIsNotPurged",
        Refused.class,
        "is held by anna",
        h ->
            new Change.Purge(
                trashed(h, VolumeTags.MANAGED, VolumeTags.trashUntil(NOW), "lumeo.hold=anna")
                    .uuid));
    guard(
        "whatIsInUseIsNotRemoved",
        Busy.class,
        "is in use",
        h -> {
          var a = h.thick("a", 10).tagged(VolumeTags.MANAGED);
          a.open = true;
          return new Change.Trash(a.uuid, Duration.ofDays(1));
        });
    guard(
        "anOriginIsNotRemovedUnderItsSnapshots",
        Refused.class,
        "would be removed with it",
        h -> {
          var a = h.thick("a", 10).tagged(VolumeTags.MANAGED);
          h.classic("s", "a", 3);
          return new Change.Trash(a.uuid, Duration.ofDays(1));
        });
    guard(
        "aPoolIsNotRemoved",
        Refused.class,
        "is a thin pool",
        h -> new Change.Trash(h.pool("p", 10).tagged(VolumeTags.MANAGED).uuid, Duration.ofDays(1)));
    guard(
        "nothingIsPurgedThatIsNotInTheTrash",
        Refused.class,
        "is not in the trash",
        h -> new Change.Purge(h.thick("a", 10).tagged(VolumeTags.MANAGED).uuid));
    guard(
        "nothingIsPurgedBeforeItsTime",
        Refused.class,
        "stays in the trash until 2026-03-01T12:00:01Z",
        h ->
            new Change.Purge(
                trashed(h, VolumeTags.MANAGED, VolumeTags.trashUntil(NOW.plusSeconds(1))).uuid));
    guard(
        "nothingIsPurgedWhoseTimeNobodyKnows",
        Refused.class,
        "the trash expiry of",
        h -> new Change.Purge(trashed(h, VolumeTags.MANAGED, "lumeo.trash-until=soon").uuid));
    guard(
        "nothingIsPurgedThatSomebodyTookOutByHand",
        Refused.class,
        "so it may still be needed",
        h -> {
          var volume = trashed(h, VolumeTags.MANAGED, VolumeTags.trashUntil(NOW));
          volume.name = "x"; // lvrename leaves the tags
          return new Change.Purge(volume.uuid);
        });
    guard(
        "nothingOfOthersIsDeleted",
        Refused.class,
        "was not created by Lumeo",
        h -> new Change.Delete(h.thick("a", 10).uuid));
    guard(
        "whatWasRestoredIsNotDeletedFromTheTrash",
        Refused.class,
        "no longer in the trash",
        h -> new Change.Delete(h.thick("a", 10).tagged(VolumeTags.MANAGED).uuid, true));
    guard(
        "whatIsHeldIsNotDeleted",
        Refused.class,
        "is held by anna",
        h ->
            new Change.Delete(h.thick("a", 10).tagged(VolumeTags.MANAGED, "lumeo.hold=anna").uuid));
    guard(
        "nothingIsShrunk",
        Unsupported.class,
        "lvreduce",
        h -> new Change.ShrinkVolume(h.thick("a", 10).uuid, MIB));
    guard(
        "thereAreNoQuotas",
        Unsupported.class,
        "quota is not supported",
        h -> Change.SetProperties.of(h.thick("a", 10).uuid, PropertyTable.QUOTA, MIB));
    guard(
        "nothingOfOthersIsPurged",
        Refused.class,
        "was not created by Lumeo",
        h -> new Change.Purge(trashed(h, VolumeTags.trashUntil(NOW)).uuid));
    guard(
        "whatIsNotInTheTrashIsNotRestored",
        Refused.class,
        "is not in the trash",
        h -> new Change.RestoreFromTrash(h.thick("a", 10).uuid));
    guard(
        "nothingIsRestoredOverAnother",
        Refused.class,
        "volume 'vg/x' already exists",
        h -> {
          h.thick("x", 1);
          return new Change.RestoreFromTrash(trashed(h, VolumeTags.MANAGED).uuid);
        });
    guard(
        "aClassicSnapshotIsNotDeactivated",
        Refused.class,
        "also deactivate its origin",
        h -> {
          h.thick("a", 10);
          return new Change.Activate(h.classic("s", "a", 3).uuid, false);
        });
    guard(
        "whatIsInUseIsNotDeactivated",
        Busy.class,
        "is in use",
        h -> new Change.Activate(h.thick("a", 10).with("ext4", "/a").uuid, false));
  }

  private void restores() {
    guard(
        "aGroupWithThinPoolsIsNotRestored",
        Refused.class,
        "would fail to start",
        h -> {
          h.pool("p", 10);
          return restore(h, "b.vg", "");
        });
    guard(
        "aBackupThatIsNotThereIsNotRestored",
        NotFound.class,
        "backup b.vg does not exist",
        h -> new Change.RestoreGroupMetadata(SimulatedHost.GROUP_UUID, "b.vg"));
    guard(
        "whatIsNoBackupIsNotRestored",
        Refused.class,
        "not a backup",
        h -> restore(h, "b.vg", "hello"));
    guard(
        "aBackupElsewhereIsNotRestored",
        Refused.class,
        "invalid file name",
        h -> new Change.RestoreGroupMetadata(SimulatedHost.GROUP_UUID, "../../etc/lvm/b.vg"));
    guard(
        "aGroupWithActiveVolumesIsNotRestored",
        Refused.class,
        "is active",
        h -> {
          h.thick("a", 10);
          return restore(h, "b.vg", h.backupText());
        });
    guard(
        "aRestoreForgetsNoNewVolume",
        Refused.class,
        "was created after the backup",
        h -> {
          var text = h.backupText();
          h.thick("a", 10).active = false;
          return restore(h, "b.vg", text);
        });
    guard(
        "aRestoreCutsNothingOff",
        Refused.class,
        "has been extended since",
        h -> {
          var a = h.thick("a", 10);
          a.active = false;
          var text = h.backupText();
          a.extents = 20;
          return restore(h, "b.vg", text);
        });
    guard(
        "aRestoreBringsNothingBackToWhereItWasMovedFrom",
        Refused.class,
        "vg/a was moved since the backup",
        h -> {
          var a = h.thick("a", 10);
          a.active = false;
          var text = h.backupText();
          a.place = 500;
          return restore(h, "b.vg", text);
        });
    guard(
        "aBackupOfOtherDevicesIsNotRestored",
        Refused.class,
        "have changed since",
        h -> {
          var text = h.backupText();
          h.devices.put("/dev/sdx", 5L);
          return restore(h, "b.vg", text);
        });
    guard(
        "aBackupOfAnotherGroupIsNotRestored",
        Refused.class,
        "not a backup of volume group",
        h -> restore(h, "b.vg", h.backupText().replace(SimulatedHost.GROUP_UUID, "other")));
    guard(
        "aBackupWithThinPoolsIsNotRestored",
        Refused.class,
        "had thin pools",
        h -> {
          var p = h.pool("p", 10);
          var text = h.backupText();
          h.volumes.remove(p.uuid);
          return restore(h, "b.vg", text);
        });
  }

  @Test
  void theTableIsLongAndNamesNothingTwice() {
    eachGuardRefusesWithItsSentence();
    assertThat(guards).hasSizeGreaterThan(90);
    assertThat(guards.stream().map(RejectionCase::name)).doesNotHaveDuplicates();
  }

  @Test
  void twoGroupsOfOneNameAreNotChanged() {
    var host = new SimulatedHost();
    host.thick("a", 1);
    var twins = withSecondGroup(host, report -> report.replace("Volume-", "Twin-"));
    assertThatThrownBy(
            () -> LvmChangeValidator.requireWritable(twins, twins.report().groups().getFirst()))
        .isInstanceOf(Refused.class)
        .hasMessageContaining("two volume groups are named vg");
  }

  @Test
  void aVolumeThatTwoGroupsHoldIsNotChanged() {
    var host = new SimulatedHost();
    var a = host.thick("a", 1);
    var copies = withSecondGroup(host, report -> report.replace(":\"vg\"", ":\"copy\""));
    var planner = new LvmPlanner("host", LvmDriverConfig.defaults());
    assertThatThrownBy(() ->
            planner.plan(
                copies, LvmPlanInputs.NONE, rename(a, "b"), PlanId.generate(NOW, new Random(1))))
        .isInstanceOf(Refused.class)
        .hasMessageContaining("vg and copy are clones of one volume group");
  }

  /// The host with a second group, which is as the first one but for its uuid and that change.
  private static LvmHostState withSecondGroup(SimulatedHost host, UnaryOperator<String> changed) {
    var report = host.report();
    var other = changed.apply(report.replace(SimulatedHost.GROUP_UUID, "twin"));
    var both =
        report.substring(0, report.length() - 2)
            + ","
            + other.substring(other.indexOf('[') + 1, other.length() - 2)
            + "]}";
    return new LvmHostState(
        NOW,
        new LvmConfValues(
            LvmConfValues.AutoExtendSettings.OFF,
            LvmConfValues.AutoExtendSettings.OFF,
            true,
            true,
            Map.of(),
            "",
            ""),
        new LvmReport(parsed(both), List.of(), List.of()),
        Map.of(),
        Map.of(),
        List.of());
  }

  private static List<LvmReport.VolumeGroup> parsed(String report) {
    try {
      return LvmReportParser.parse(report).groups();
    } catch (UnreadableReportException e) {
      throw new AssertionError(report, e);
    }
  }

  private static Change rename(LogicalVolume lv, String name) {
    return new Change.Rename(lv.uuid, name);
  }

  private static Change snapshot(LogicalVolume lv, @Nullable StoreSize store) {
    return new Change.CreateSnapshot(lv.uuid, "new", store, true, true, none());
  }

  private static Change extend(LogicalVolume lv, long bytes) {
    return new Change.ExtendVolume(lv.uuid, bytes, FileSystemResize.GROW);
  }

  private static Change pool(
      String name,
      long bytes,
      @Nullable Long metadata,
      @Nullable Long chunk,
      List<String> devices) {
    return new Change.CreateThinPool(
        SimulatedHost.GROUP_UUID, name, bytes, metadata, chunk, devices, List.of(), null, none());
  }

  private static LogicalVolume trashed(SimulatedHost host, String... tags) {
    var lv = host.thick("lumeo-trash-x", 10).tagged(tags).tagged(VolumeTags.trash("x"));
    lv.active = false;
    return lv;
  }

  private static Change restore(SimulatedHost host, String name, String text) {
    host.files.put("/var/lib/lumeo/vgcfg/" + name, text);
    return new Change.RestoreGroupMetadata(SimulatedHost.GROUP_UUID, name);
  }

  private static SortedSet<String> none() {
    return new TreeSet<>();
  }

  private static SortedSet<String> set(String... texts) {
    return new TreeSet<>(Set.copyOf(Arrays.asList(texts)));
  }
}
