package io.lumeo.compatibility.lvm;

import static io.lumeo.compatibility.lvm.LvmGuest.none;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.commands.HostCommand;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.filesystem.MountSandbox;
import io.lumeo.helper.CommandAllowlist;
import io.lumeo.storage.content.SnapshotInspectionReport.CheckOutcome;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.StoreSize;
import io.lumeo.storage.property.VolumeSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Inspects snapshots on real LVM while their origins are mounted and written. The inspection must
/// be invisible on the host.
@Tag("helper")
@Tag("lvm")
@Tag("commands")
class LvmInspectionIT {
  private static final List<String> ALL = List.of("xfs", "ext", "thick", "thickxfs", "secret");

  /// A name with shell metacharacters and quotes.
  private static final String HOSTILE = "it's $(touch pwned)`touch pwned` \\";

  private static final String SUM =
      "458417e207076307e3f131d19bf5f67c6423a3298beb4af6a196f61849ae0157";

  @TempDir Path directory;

  @Test
  void snapshotsAreCheckedAndFilesComeOutOfThem() throws IOException {
    try (var guest = LvmGuest.boot(directory, 2000)) {
      guest.shell(
          """
          lvcreate -q -T -L 500M -V 304M -n xfs vg/pool
          lvcreate -q -V 60M -T vg/pool -n ext
          lvcreate -q -y -L 40M -n thick vg
          lvcreate -q -y -L 304M -n thickxfs vg
          """);
      guest.mountNew("xfs", "xfs");
      guest.mountNew("ext4", "ext");
      guest.rig.loadEncryption();
      guest.shell("head -c 64 /dev/urandom >/run/key");
      guest.apply(
          new Change.CreateVolume(
              guest.uuid("pool"),
              "secret",
              320 * LvmGuest.MIB,
              none(),
              "/run/key",
              null,
              VolumeSettings.NONE));
      guest.shell(
          """
          mkfs.xfs -q /dev/mapper/vg-secret-crypt
          mkdir /mnt/secret
          mount /dev/mapper/vg-secret-crypt /mnt/secret
          """);
      guest.mountNew("ext4", "thick");
      guest.mountNew("xfs", "thickxfs");
      for (var name : ALL) {
        guest.shell(
            """
            mkdir -p /mnt/%1$s/etc
            echo was here >/mnt/%1$s/etc/sentinel
            cp /mnt/%1$s/etc/sentinel "/mnt/%1$s/etc/it's "'$(touch pwned)`touch pwned` \\'
            ln -s /etc/passwd /mnt/%1$s/etc/escape
            ln -s / /mnt/%1$s/host
            """,
            name);
        guest.startWriting(name);
      }
      guest.apply(snapshot(guest, "xfs", null));
      guest.apply(snapshot(guest, "ext", null));
      guest.apply(snapshot(guest, "secret", null));
      guest.apply(snapshot(guest, "thick", new StoreSize.OfOrigin(60)));
      guest.apply(snapshot(guest, "thickxfs", new StoreSize.OfOrigin(20)));
      // A plain mount fails, because the same file system is already mounted.
      guest.shell("mkdir /mnt/look");
      guest.byHand("mount -o ro,norecovery /dev/vg/thickxfs-snap /mnt/look").expectExit(32);
      assertThat(guest.output("dmesg | tail -3")).contains("duplicate UUID");
      var mounts = guest.output("wc -l < /proc/mounts");
      for (var name : ALL) {
        var out = Files.createDirectory(directory.resolve(name));
        var found =
            guest
                .system
                .data()
                .inspect(request(guest, name + "-snap", out), ProgressMonitor.none());
        assertThat(found.checks().stream().filter(finding -> !finding.passed()))
            .as(name + ": " + found)
            .extracting(CheckOutcome::check)
            .containsExactly("find etc/escape");
        assertThat(found.checks().getFirst().passed()).isTrue();
        assertThat(Files.readString(out.resolve("sentinel"))).isEqualTo("was here\n");
        assertThat(Files.readString(out.resolve(HOSTILE))).isEqualTo("was here\n");
      }
      theHelperReadsNothingThroughALink(guest);
      partitionsAreInspected(guest);
      assertThat(guest.output("wc -l < /proc/mounts")).isEqualTo(mounts);
      assertThat(guest.output("lvs --noheadings -o lv_name vg")).doesNotContain("verify");
      assertThat(guest.output("ls -A /run/lumeo/inspect")).isEmpty();
      assertThat(guest.system.recovery().unfinishedPlans()).isEmpty();
      guest.shell("test ! -e pwned; test ! -e /pwned");
      guest.expectWritten(ALL.toArray(String[]::new));
    }
  }

  /// Unlike an inspection, another client of the helper might not resolve links first.
  private static void theHelperReadsNothingThroughALink(LvmGuest guest) {
    var place = Path.of(CommandAllowlist.INSPECTION_DIRECTORY, "01KJMMANG0HHNSNJRJNVNBSND1");
    guest.shell("mkdir -p %s", place);
    var attack =
        MountSandbox.inMount(
            "ext4",
            "nosuid,nodev,noexec,nosymfollow,ro,noload",
            "/dev/vg/thick-snap",
            place,
            List.of("sha256sum", "--", "./etc/escape", "./host/etc/passwd", "./etc/sentinel"));
    assertThat(CommandAllowlist.allows(HostCommand.of(attack))).isTrue();
    assertThat(guest.rig.run(attack.toArray()).stdout()).isEqualTo(SUM + "  ./etc/sentinel\n");
  }

  /// A GPT in a classic snapshot; in a thin one an MBR, with a mounted XFS in a logical partition.
  private void partitionsAreInspected(LvmGuest guest) throws IOException {
    guest.rig.loadLoop();
    guest.shell(
        """
        lvcreate -q -y -L 16M -n gpt vg
        dd if=%s of=/dev/vg/gpt bs=1M conv=fsync
        lvcreate -q -s -pr -L 4M -n gpt-snap vg/gpt
        lvcreate -q -V 308M -T vg/pool -n mbr
        printf '1M,,E\\n2M,304M\\n' | sfdisk -q --no-reread --no-tell-kernel /dev/vg/mbr
        loop=$(losetup --find --show --offset 2M --sizelimit 304M /dev/vg/mbr)
        mkfs.xfs -q $loop
        mount $loop /mnt/look
        echo in the log | dd of=/mnt/look/logged conv=fsync
        lvcreate -q -s -n mbr-snap vg/mbr
        umount --detach-loop /mnt/look
        """,
        PartitionedDisk.image(directory));
    var out = Files.createDirectory(directory.resolve("partitions"));
    var ofGpt = PartitionedDisk.request(guest.uuid("gpt-snap"), out);
    PartitionedDisk.expect(guest.system.data().inspect(ofGpt, ProgressMonitor.none()), out);

    var ofMbr =
        new SnapshotInspectionRequest(
            guest.uuid("mbr-snap"), true, List.of(), Map.of(), List.of("/logged"), out);
    var found = guest.system.data().inspect(ofMbr, ProgressMonitor.none());
    assertThat(found.passed()).as(found.toString()).isTrue();
    assertThat(out.resolve("logged")).hasContent("in the log");
    assertThat(guest.output("losetup --all")).isEmpty();
  }

  private static Change snapshot(LvmGuest guest, String name, @Nullable StoreSize store) {
    return new Change.CreateSnapshot(guest.uuid(name), name + "-snap", store, false, true, none());
  }

  private static SnapshotInspectionRequest request(LvmGuest guest, String snapshot, Path out) {
    return new SnapshotInspectionRequest(
        guest.uuid(snapshot),
        true,
        List.of("/etc/sentinel", "etc/escape"),
        Map.of("etc/sentinel", SUM, "etc/" + HOSTILE, SUM),
        List.of("etc/sentinel", "etc/" + HOSTILE),
        out);
  }
}
