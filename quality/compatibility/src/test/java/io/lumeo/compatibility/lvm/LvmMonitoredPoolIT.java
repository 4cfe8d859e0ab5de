package io.lumeo.compatibility.lvm;

import static io.lumeo.compatibility.lvm.LvmGuest.MIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException.Refused;
import io.lumeo.storage.Pool.AutoExtendRule;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome.Result;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.PropertyTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a pool that LVM auto-extends, and a pool metadata repair.
@Tag("lvm")
class LvmMonitoredPoolIT {
  @TempDir Path directory;

  @Test
  void lvmExtendsAPoolByTheProfileThatItWasGiven() throws IOException {
    try (var guest = LvmGuest.boot(directory, 1000)) {
      guest.rig.enableDmeventd();
      guest.shell(
          """
          dmeventd -d >/dev/null 2>&1 &
          lvcreate -q -T -L 200M -V 600M -n data vg/pool
          """);
      guest.mountNew("ext4", "data");
      guest.apply(
          Change.SetProperties.of(
              guest.uuid("pool"),
              PropertyTable.AUTO_EXTEND,
              AutoExtend.of(new AutoExtendRule(70, 20, true, 400 * MIB))));
      var rule = guest.system.inventory().pool(guest.uuid("pool")).orElseThrow().autoExtend();
      assertThat(rule).isNotNull();
      assertThat(rule.thresholdPercent()).isEqualTo(70);
      assertThat(rule.monitored()).isTrue();
      guest.shell(
          """
          dd if=/dev/urandom of=/mnt/data/much bs=1M count=130 conv=fsync
          until dmsetup status vg-pool-tpool | grep -v '/3200 '; do sleep 0.5; done
          """);
      assertThat(guest.mib("pool")).as("20 % more, by dmeventd").isEqualTo(240);

      // Run the auto-extend command manually: at 65% it does nothing.
      guest.shell("lvextend -q --use-policies vg/pool");
      assertThat(guest.mib("pool")).isEqualTo(240);
      assertThat(guest.apply(new Change.ExtendPoolData(guest.uuid("pool"), 300 * MIB)).result())
          .isEqualTo(Result.DONE);
    }
  }

  @Test
  void aRepairKeepsTheMetadataOfBeforeAndIsNotDoneTwice() throws IOException {
    try (var guest = LvmGuest.boot(directory, 600)) {
      guest.shell("lvcreate -q -T -L 100M --poolmetadatasize 8M -V 100M -n data vg/pool");
      guest.mountNew("ext4", "data");
      guest.shell("echo here > /mnt/data/file");
      var repair = new Change.RepairPoolMetadata(guest.uuid("pool"));
      assertThatThrownBy(() -> guest.apply(repair))
          .isInstanceOf(Refused.class)
          .hasMessageContaining("is active");
      guest.shell("umount /mnt/data; vgchange -q -an vg");
      assertThat(guest.apply(repair).result()).isEqualTo(Result.DONE);
      assertThat(guest.output("lvs --noheadings -o lv_tags vg/pool_meta0"))
          .contains("lumeo.repaired");
      assertThat(guest.output("zcat %s/*.xml.gz", directory.resolve("vgcfg")))
          .contains("<superblock", "<single_mapping", "</superblock>");
      guest.shell(
          "lvchange -ay vg/data; mount /dev/vg/data /mnt/data; grep -q here /mnt/data/file");
      guest.shell("umount /mnt/data; vgchange -q -an vg");
      assertThatThrownBy(() -> guest.apply(repair))
          .isInstanceOf(Refused.class)
          .hasMessageContaining("was repaired before");

      // LVM uses its built-in defaults for unset options.
      guest.shell("mv /run/lvm-system/lvm.conf /run/lvm.conf");
      var anew = guest.another(UnaryOperator.identity()).inventory();
      assertThat(anew.pool("pool")).isPresent();
      guest.shell("mv /run/lvm.conf /run/lvm-system/lvm.conf");
    }
  }
}
