package io.lumeo.compatibility.lvm;

import static io.lumeo.compatibility.lvm.LvmGuest.MIB;
import static io.lumeo.compatibility.lvm.LvmGuest.none;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.compatibility.KilledProcess;
import io.lumeo.compatibility.KilledProcess.Moment;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.FileSystemResize;
import io.lumeo.storage.plan.PlanOutcome.Result;
import io.lumeo.storage.plan.UnfinishedPlan;
import io.lumeo.storage.property.VolumeSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// Kills a process in the middle of a plan on real LVM. The next process must find the plan,
/// determine its progress, and resume it or roll it back.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("model")
@Tag("lvm")
class KilledPlansIT {
  private static final String KEY = "/run/cryptsetup-keys.d/secret.key";
  private static final String UNLOCKED = "/dev/mapper/vg-secret-crypt";

  private LvmGuest guest;

  @BeforeAll
  void boot(@TempDir Path directory) throws Exception {
    guest = LvmGuest.boot(directory, 900);
    guest.shell(
        """
        lvcreate -q -y -L 40M -n ext vg
        lvcreate -q -y -L 304M -n xfs vg
        lvcreate -q -y -L 20M -n mine --addtag lumeo.managed vg
        """);
    guest.mountNew("ext4", "ext");
    guest.mountNew("xfs", "xfs");
  }

  @AfterAll
  void powerOff() {
    guest.close();
  }

  @Test
  void killedBeforeAnythingWasDoneNothingIs() throws Exception {
    long size = guest.mib("ext");
    var plan = killed(grow("ext", size + 40), Moment.BEFORE, "lvm lvextend");
    assertThat(plan.stepsDone()).isEqualTo(2);
    assertThat(finish(plan)).isEqualTo(Result.UNDONE);
    assertThat(guest.mib("ext")).isEqualTo(size);
  }

  @Test
  void killedWhileTheVolumeGrowsItsFileSystemFollows() throws Exception {
    var plan = killed(grow("ext", 100), Moment.AFTER, "lvm lvextend");
    assertThat(guest.mib("ext")).isEqualTo(100);
    assertThat(finish(plan)).isEqualTo(Result.DONE);
    assertThat(guest.output("dumpe2fs -h /dev/vg/ext | grep '^Block count'")).endsWith("102400");
  }

  @Test
  void killedBeforeTheFileSystemGrowsItDoesSoLater() throws Exception {
    var plan = killed(grow("xfs", 400), Moment.BEFORE, "xfs_growfs /");
    assertThat(finish(plan)).isEqualTo(Result.DONE);
    assertThat(guest.output("xfs_info /mnt/xfs | grep '^data'")).contains("blocks=102400");
  }

  @Test
  void volumeIsRestoredAfterKillDuringMoveToTrash() throws Exception {
    var mine = guest.uuid("mine");
    var plan = killed(new Change.Trash(mine, Duration.ofDays(1)), Moment.AFTER, "lvm lvrename");
    assertThat(guest.system.recovery().undo(plan, ProgressMonitor.none()).result())
        .isEqualTo(Result.UNDONE);
    assertThat(guest.uuid("mine")).isEqualTo(mine);
    assertThat(guest.output("lvs --noheadings -o lv_tags vg/mine")).isEqualTo("lumeo.managed");
  }

  /// Extends, snapshots and inspects an encrypted volume under write load, with kills between the
  /// steps.
  @Test
  void killDuringEncryptionOrEncryptedExtensionLosesNoData() throws Exception {
    guest.rig.loadEncryption();
    guest.shell("mkdir -m 700 /run/cryptsetup-keys.d; head -c 64 /dev/urandom >%s", KEY);
    var create =
        new Change.CreateVolume(
            guest.group(), "secret", 56 * MIB, none(), KEY, null, VolumeSettings.NONE);
    assertThat(finish(killed(create, Moment.BEFORE, "cryptsetup luksFormat")))
        .isEqualTo(Result.DONE);
    guest.shell("mkfs.ext4 -q %1$s; mkdir /mnt/secret; mount %1$s /mnt/secret", UNLOCKED);
    guest.startWriting("secret");

    assertThat(finish(killed(grow("secret", 100), Moment.BEFORE, "cryptsetup resize")))
        .isEqualTo(Result.DONE);
    assertThat(guest.output("dumpe2fs -h %s | grep '^Block count'", UNLOCKED)).endsWith("86016");
    assertThat(guest.volume("secret").fileSystem().mountPoint()).isEqualTo("/mnt/secret");

    var half = new Change.StoreSize.OfOrigin(50);
    guest.apply(new Change.CreateSnapshot(guest.uuid("secret"), "night", half, true, true, none()));
    var request =
        new SnapshotInspectionRequest(
            guest.uuid("night"), true, List.of("lost+found"), Map.of(), List.of(), null);
    KilledProcess.inspect(guest, guest.uuid("night"), Moment.BEFORE, "e2fsck");
    assertThat(guest.output("ls /dev/mapper")).contains("lumeo-verify-");
    assertThat(guest.system.recovery().unfinishedPlans()).isEmpty();
    assertThat(guest.output("ls /dev/mapper")).doesNotContain("lumeo-verify-");
    assertThat(guest.system.data().inspect(request, ProgressMonitor.none()).passed()).isTrue();
    guest.expectWritten("secret");

    guest.shell("umount /mnt/secret");
    var secret = guest.uuid("secret");
    assertThat(guest.apply(new Change.Lock(secret)).result()).isEqualTo(Result.DONE);
    assertThat(guest.volume("secret").fileSystem().isLocked()).isTrue();
    assertThat(guest.apply(new Change.Unlock(secret, null)).result()).isEqualTo(Result.DONE);
    guest.shell("e2fsck -fn %s", UNLOCKED);
  }

  private Change grow(String name, long mib) {
    return new Change.ExtendVolume(guest.uuid(name), mib * MIB, FileSystemResize.GROW);
  }

  /// Returns the unfinished plan that the next process finds.
  private UnfinishedPlan killed(Change change, Moment moment, String command) throws Exception {
    KilledProcess.apply(guest, change, moment, command);
    var unfinished = guest.system.recovery().unfinishedPlans();
    assertThat(unfinished).hasSize(1);
    assertThat(unfinished.getFirst().plan().change()).isEqualTo(change);
    return unfinished.getFirst();
  }

  private Result finish(UnfinishedPlan plan) throws StorageException {
    var result = guest.system.recovery().resume(plan, ProgressMonitor.none()).result();
    assertThat(guest.system.recovery().unfinishedPlans()).isEmpty();
    return result;
  }
}
