package io.lumeo.compatibility.lvm;

import static io.lumeo.compatibility.lvm.LvmGuest.MIB;
import static io.lumeo.compatibility.lvm.LvmGuest.none;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.SnapshotCopyRequest;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Rollbacks on real LVM: in any order, and on damaged storage.
@Tag("lvm")
class LvmRollbackIT {
  @TempDir Path directory;

  @Test
  void anySequenceOfThinRollbacksKeepsIdentitiesAndOrigins() throws IOException {
    try (var guest = LvmGuest.boot(directory, 200)) {
      guest.shell("lvcreate -q -T -L 64M -V 8M -n data vg/pool; lvchange --addtag mine vg/data");
      var data = guest.uuid("data");
      write(guest, "one");
      guest.apply(new Change.CreateSnapshot(data, "s1", null, false, true, none()));
      write(guest, "two");
      guest.shell("lvextend -L 12M vg/data; lvcreate -s -n s2 vg/data");
      write(guest, "new");
      var s1 = guest.uuid("s1");
      var s2 = guest.uuid("s2");

      rollBack(guest, new Change.RollBack(data, s1, true, "safety"), "one", 8);
      rollBack(guest, new Change.RollBack(data, s2, true, null), "two", 12);
      rollBack(guest, new Change.RollBack(data, guest.uuid("safety"), false, null), "new", 12);
      guest.shell("lvcreate -s -pr -n merged vg/data; lvextend -L 16M vg/data");
      write(guest, "end");
      rollBack(guest, new Change.RollBack(data, guest.uuid("merged"), false, null), "new", 12);
      write(guest, "end");

      assertThat(guest.system.basicInventory().snapshotsOf(data))
          .extracting(Volume::uuid)
          .containsExactlyInAnyOrder(s1, s2);
      assertThat(guest.system.volumeDevices(guest.rig.commands())).containsValue(data);
      assertThat(guest.output("lvs --noheadings -o lv_attr vg/data")).isEqualTo("Vwi-a-tz--");
    }
  }

  private static void write(LvmGuest guest, String text) {
    guest.shell("echo %s | dd of=/dev/vg/data conv=fsync,nocreat", text);
  }

  private static void rollBack(LvmGuest guest, Change.RollBack change, String text, long mib)
      throws StorageException {
    guest.apply(change);
    assertThat(guest.output("head -c 3 /dev/vg/data")).isEqualTo(text);
    var volume = guest.system.basicInventory().volume("vg/data").orElseThrow();
    assertThat(volume)
        .returns(change.volume(), Volume::uuid)
        .returns(Volume.Kind.THIN, Volume::kind)
        .returns(null, Volume::origin)
        .returns(mib * MIB, Volume::sizeBytes);
    assertThat(volume.tags()).contains("mine").doesNotContain("lumeo.managed");
  }

  @Test
  void aTruncatedSnapshotIsRefusedAndAFailedMergeIsAFailure() throws IOException {
    try (var guest = LvmGuest.boot(directory, 200, 40)) {
      guest.shell(
          """
          lvcreate -q -y -L 32M -n data vg
          lvcreate -q -s -L 24M -n cut vg/data
          dd if=/dev/zero of=/dev/vg/data bs=1M count=20 conv=fsync
          lvresize -f -L 12M vg/cut
          """);
      var toCut = new Change.RollBack(guest.uuid("data"), guest.uuid("cut"), false, null);
      assertThat(guest.volume("cut").health().state()).isEqualTo(HealthStatus.State.INVALID);
      assertThatThrownBy(() -> guest.apply(toCut))
          .isInstanceOf(Refused.class)
          .hasMessageContaining("content is permanently lost");
      guest.shell("lvchange -an vg/data");
      assertThatThrownBy(() -> guest.apply(toCut))
          .isInstanceOf(Refused.class)
          .hasMessageContaining("cannot be checked");

      // The origin's part of the disk fails.
      guest.shell(
          """
          dmsetup create disk --table '0 65536 linear %1$s 0'
          echo 'devices { filter=["a|/dev/mapper/disk|", "r|.*|"] }' >/run/lvm-system/lvmlocal.conf
          vgcreate -q -s 1M worn /dev/mapper/disk
          lvcreate -q -y -L 1M -n origin worn
          lvcreate -q -s -L 1M -n snap worn/origin
          dd if=/dev/urandom of=/dev/worn/origin bs=64k count=1 conv=fsync
          dmsetup reload disk <<END
          0 2048 linear %1$s 0
          2048 2048 error
          4096 61440 linear %1$s 4096
          END
          dmsetup resume disk
          """,
          guest.rig.disk(1));
      var seen = guest.system.basicInventory();
      var failing =
          new Change.RollBack(
              seen.volume("worn/origin").orElseThrow().uuid(),
              seen.volume("worn/snap").orElseThrow().uuid(),
              false,
              "safety");
      assertThatThrownBy(() -> guest.apply(failing))
          .isInstanceOf(StorageException.CommandFailed.class)
          .hasMessageContaining("the merge of snap failed");
      assertThat(guest.system.basicInventory().volume("worn/safety")).isPresent();
      assertThat(guest.system.recovery().unfinishedPlans()).isEmpty();
    }
  }

  @Test
  void aReadOnlyPoolRefusesDeletionsAndItsSnapshotsAreRescued() throws IOException {
    try (var guest = LvmGuest.boot(directory, 300)) {
      guest.shell(
          """
          echo 'activation { monitoring=0 }' >/run/lvm-system/lvmlocal.conf
          lvcreate -q -T -L 32M -V 64M -n data vg/pool
          lvcreate -q -T -L 32M vg/rescue
          """);
      var data = guest.uuid("data");
      for (var name : List.of("one", "two")) {
        write(guest, name);
        guest.apply(new Change.CreateSnapshot(data, name, null, false, true, none()));
      }
      write(guest, "new");
      guest.exhaustMetadata("pool");

      var one = guest.uuid("one");
      for (var change :
          List.of(new Change.RollBack(data, one, false, null), new Change.Delete(one))) {
        assertThatThrownBy(() -> guest.apply(change))
            .isInstanceOf(Refused.class)
            .hasMessageContaining("the metadata of vg/pool");
      }
      assertThat(guest.output("head -c 3 /dev/vg/data")).isEqualTo("new");

      var copier =
          new SnapshotCopier(guest.system, guest.system, (_, change) -> guest.apply(change));
      for (var name : List.of("one", "two")) {
        var request =
            new SnapshotCopyRequest(
                guest.uuid(name), guest.uuid("rescue"), name + "-copy", none(), "rescue");
        assertThat(copier.copy(request, ProgressMonitor.none()).transferredBytes())
            .isEqualTo(64 << 10);
        guest.shell(
            "lvchange -ay -K vg/%1$s vg/%1$s-copy; cmp /dev/vg/%1$s /dev/vg/%1$s-copy", name);
      }
      assertThat(guest.output("dmsetup ls")).doesNotContain("lumeo-parts");
    }
  }

  @Test
  void aPoolThatTurnsReadOnlyAfterTheLastCheckFailsTheRollback() throws IOException {
    try (var guest = LvmGuest.boot(directory, 100)) {
      guest.shell(
          """
          echo 'activation { monitoring=0 }' >/run/lvm-system/lvmlocal.conf
          lvcreate -q -T -L 32M -V 8M -n data vg/pool
          lvcreate -q -s -n old vg/data
          """);
      guest.system =
          guest.another(real ->
              new CommandRunner() {
                @Override
                public String host() {
                  return real.host();
                }

                @Override
                public CommandResult run(HostCommand command)
                    throws HostCommandException, InterruptedException {
                  if (command.arguments().contains("--merge")) {
                    guest.exhaustMetadata("pool");
                  }
                  return real.run(command);
                }
              });

      assertThatThrownBy(() ->
              guest.apply(new Change.RollBack(guest.uuid("data"), guest.uuid("old"), false, null)))
          .isInstanceOf(StorageException.CommandFailed.class)
          .hasMessageContaining("transaction ids differ");
    }
  }
}
