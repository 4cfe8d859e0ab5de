package io.lumeo.compatibility.lvm;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.compatibility.OperationsSuite;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.property.PropertyTable;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Runs the operations suite on real LVM with ext4 volumes, one under write load. Another writer
/// uses a separate XFS volume.
@Tag("lvm")
@Tag("policies")
class OperationsOnLvmIT extends OperationsSuite {

  private LvmGuest guest;

  @Override
  public Fixture open(Path directory) throws Exception {
    guest = LvmGuest.boot(directory, 1600, 100);
    guest.shell(
        """
        lvcreate -q -T -L 600M --poolmetadatasize 8M -V 120M -n busy vg/pool
        lvcreate -q -V 120M -T vg/pool -n quiet
        lvcreate -q -V 40M -T vg/pool -n foreign
        lvcreate -q -y -L 304M -n beside vg
        mkfs.ext4 -q /dev/vg/quiet
        mkswap -q /dev/vg/foreign
        mkdir -p /mnt/quiet /mnt/look
        """);
    guest.mountNew("ext4", "busy");
    guest.mountNew("xfs", "beside");
    guest.startWriting("busy");
    guest.startWriting("beside");
    return new Host(guest);
  }

  @Test
  void volumeGroupIsExtendedAndPoolHonorsDiscardMode() throws StorageException {
    var device = guest.rig.disk(1);
    guest.apply(new Change.AddDevices(guest.group(), List.of(device)));
    assertThat(guest.output("pvs --noheadings -o vg_name %s", device)).isEqualTo("vg");
    for (var mode : List.of("nopassdown", "passdown")) {
      guest.apply(
          Change.SetProperties.of(
              guest.uuid("pool"), PropertyTable.DISCARD, PropertyTable.DISCARD.type().parse(mode)));
      assertThat(guest.output("lvs --noheadings -o discards vg/pool")).isEqualTo(mode);
    }
  }

  @Test
  void aPlanThatWasCutIsFoundAndFinished() throws StorageException {
    expectACutPlanIsFoundAndFinished(((Host) place()).dyingHalfway());
  }

  private record Host(LvmGuest guest) implements Fixture {
    @Override
    public StorageSystem system() {
      return guest.system;
    }

    StorageSystem dyingHalfway() {
      return guest.another(DiesBeforeRenaming::new);
    }

    @Override
    public String pool() {
      return "pool";
    }

    @Override
    public void write(String name) {
      guest.mount("quiet");
      guest.shell("echo %1$s >/mnt/quiet/%1$s; umount /mnt/quiet", name);
    }

    @Override
    public boolean holds(String uuid, String name) throws Exception {
      var volume = guest.system.inventory().volume(uuid).orElseThrow();
      if (!volume.active()) {
        guest.apply(new Change.Activate(uuid, true));
      }
      return guest
          .output(
              """
              mount -o ro,noload %s /mnt/look
              test -e /mnt/look/%s && echo yes || echo no
              umount /mnt/look
              """,
              volume.path(), name)
          .equals("yes");
    }

    @Override
    public void writeAndDelete(long bytes) {
      guest.mount("quiet");
      guest.shell(
          """
          dd if=/dev/urandom of=/mnt/quiet/much bs=1M count=%d conv=fsync
          rm /mnt/quiet/much
          sync
          """,
          bytes / LvmGuest.MIB);
    }

    @Override
    public void rest() {
      guest.shell("umount /mnt/quiet");
    }

    @Override
    public boolean isLookedInto() {
      return true;
    }

    @Override
    public void expectWritten() {
      guest.expectWritten("busy", "beside");
    }

    @Override
    public void close() {
      guest.close();
    }
  }

  /// Commands of a process that dies when it is about to rename a volume.
  private record DiesBeforeRenaming(CommandRunner commands) implements CommandRunner {
    @Override
    public String host() {
      return commands.host();
    }

    @Override
    public CommandResult run(HostCommand command)
        throws HostCommandException, InterruptedException {
      if (command.arguments().contains("lvrename")) {
        throw new Died();
      }
      return commands.run(command);
    }
  }
}
