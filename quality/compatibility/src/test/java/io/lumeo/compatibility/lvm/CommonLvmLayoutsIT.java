package io.lumeo.compatibility.lvm;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.compatibility.HostShell;
import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Hosts as virtualization managers, container runtimes and people with a fast disk set them up, on
/// real LVM and with the commands as they are typed.
@Tag("lvm")
@Nightly
class CommonLvmLayoutsIT {
  @TempDir Path directory;

  private LvmGuest guest;
  private HostShell shell;

  @BeforeEach
  void boot() throws IOException {
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        """
        state: %1$s/state
        audit: {file: %1$s/audit.jsonl}
        hosts: [{name: guest, kind: lvm}]
        policies:
          - {id: disks, volumes: [{name: 'vm-*'}], schedule: '@daily'}
        growth:
          - {name: pools, pool: vg/pool, threshold: 60%%, step: 16MiB, reserve: 20MiB}
        """
            .formatted(directory));
    guest = LvmGuest.boot(directory, 600, 8);
    shell = new HostShell(guest.rig, directory);
  }

  @AfterEach
  void powerOff() {
    guest.close();
  }

  @Test
  void diskCreatedFromTemplateIsAVolume() {
    type(
        """
        lvcreate -T -L 100M -V 8M -n base vg/pool
        mkfs.ext4 -q /dev/vg/base
        lvcreate -kn -s -n vm-200-disk-0 vg/base
        lvcreate -s -n resting vg/base
        lvcreate -kn -pr -s -n frozen vg/base
        lvcreate -K -s -n container vg/base
        mkdir /mnt/vm /mnt/container
        mount /dev/vg/container /mnt/container
        """);
    assertThat(type("lumeo system show"))
        .containsPattern("vg/vm-200-disk-0 +thin .* base ")
        .containsPattern("vg/container +thin ")
        .containsPattern("vg/resting +thin-snapshot ")
        .containsPattern("vg/frozen +thin-snapshot ");
    assertThat(type("! lumeo snapshot rollback vg/vm-200-disk-0 --yes"))
        .contains("is a volume, not a snapshot");

    type("lumeo policy run disks");
    assertThat(type("lvs -o lv_tags -S origin=vm-200-disk-0")).contains("lumeo.policy=disks");

    type("mount /dev/vg/vm-200-disk-0 /mnt/vm; ! cat /dev/zero >/mnt/vm/much");
    assertThat(doctor())
        .contains("file-system-full", "/mnt/vm")
        .doesNotContain("activation-skipped");

    snapshotsHaveNamesInTheLongestGroup();
  }

  private void snapshotsHaveNamesInTheLongestGroup() {
    var group = "g".repeat(89);
    type(
        """
        umount /mnt/vm /mnt/container
        lvremove -y -S origin=vm-200-disk-0
        lvrename vg vm-200-disk-0 vm-2
        vgchange -an vg
        vgrename vg %1$s
        vgchange -ay %1$s
        lumeo policy run disks
        """
            .formatted(group));
    var snapshot = type("lvs --noheadings -o lv_full_name -S origin=vm-2").strip();
    assertThat(snapshot).matches("g+/\\p{XDigit}{8}\\.\\d{8}T\\d{6}Z.*");
    type(
        """
        lumeo snapshot verify %1$s
        lumeo snapshot delete %1$s --yes
        lumeo trash restore %1$s
        """
            .formatted(snapshot));
  }

  @Test
  void onlyTheOriginComesUpAtBootUntilACloneHasItsOwnUuid() {
    type(
        """
        lvcreate -T -L 100M -V 8M -n web vg/pool
        mkfs.ext4 -q /dev/vg/web
        lumeo snapshot create vg/web monday
        lumeo volume clone vg/monday what-if
        """);
    assertThat(active()).containsExactly("monday", "web", "what-if");
    assertThat(activeAfterBoot()).containsExactly("web");

    type("lumeo lvm volume activate vg/what-if\ntune2fs -U random /dev/vg/what-if");
    assertThat(doctor()).contains("activation-skipped");
    type("lumeo lvm maintain autoactivate vg/what-if");
    assertThat(activeAfterBoot()).containsExactly("web", "what-if");

    aClassicSnapshotIsWarnedOfWhereItCouldBeMistaken();
  }

  /// LVM cannot skip activation of a classic snapshot. If this test shows that it now can, Lumeo
  /// should use that.
  private void aClassicSnapshotIsWarnedOfWhereItCouldBeMistaken() {
    type(
        """
        lvcreate -L 8M -n data vg
        mkfs.ext4 -q -L data /dev/vg/data
        echo '/dev/vg/data /srv ext4 defaults # not LABEL=database' >/run/fstab
        mount --bind /run/fstab /etc/fstab
        """);
    assertThat(type("lumeo snapshot create vg/data old --store 4M")).doesNotContain("at boot");
    assertThat(doctor()).doesNotContain("ambiguous-at-boot");
    type("lvchange -ky vg/old || true");
    activeAfterBoot();
    type("test -b /dev/vg/old");

    type("echo 'LABEL=data /srv ext4 defaults' >/run/fstab");
    assertThat(type("lumeo snapshot create vg/data new --store 4M --dry-run"))
        .contains(
            "LABEL=data in /etc/fstab will also match the snapshot",
            "replace that reference with /dev/vg/data");
    assertThat(doctor()).contains("ambiguous-at-boot");
  }

  @Test
  void aPoolThatAContainerRuntimeRunsIsWellAndGrows() {
    type(
        """
        lvcreate -T -L 16M vg/pool
        dmsetup message vg-pool 0 create_thin 1
        dmsetup create layer --table '0 65536 thin /dev/mapper/vg-pool 1'
        dd if=/dev/zero of=/dev/mapper/layer bs=1M count=11 oflag=direct
        """);
    assertThat(type("! lumeo volume create vg/pool/mine 8M")).contains("containerd");
    type(
        """
        dmsetup message vg-pool 0 set_transaction_id 0 7
        lumeo auto-extend run
        lumeo pool extend vg/pool --metadata 8M
        dd if=/dev/zero of=/dev/mapper/layer bs=1M seek=11 count=7 oflag=direct
        """);
    assertThat(guest.mib("pool")).isEqualTo(32);
    assertThat(doctor()).doesNotContain("transaction-id-mismatch");

    type(
        """
        lvcreate -T -L 16M vg/restored
        vgcfgbackup -f /run/empty vg
        lvcreate -V 8M -n lost vg/restored
        vgcfgrestore -y --force -f /run/empty vg
        """);
    assertThat(doctor()).as("a 0 that came from a backup").contains("transaction-id-mismatch");
  }

  @Test
  void cachedVolumesAndPoolsAreSeenAndGrow() {
    guest.rig.loadCaches();
    type(
        """
        lvcreate -L 16M -n vm-1 vg
        lvcreate -y -H -L 8M --cachemode writeback vg/vm-1
        mkfs.ext4 -q /dev/vg/vm-1; mount /dev/vg/vm-1 /mnt; echo here >/mnt/file
        lvcreate -y --type writecache -L 16M -n logs --cachedevice /dev/sdb --cachesize 8M vg
        lvcreate -y --type cache -L 16M -n mail --cachedevice /dev/sdb --cachesize 32M vg
        lvcreate -T -L 16M -V 16M -n thin vg/pool
        lvcreate -y -H -L 8M vg/pool
        dd if=/dev/zero of=/dev/vg/thin bs=1M count=11 oflag=direct
        lumeo volume resize vg/vm-1 +16M
        lumeo volume resize vg/logs +16M --volume-only
        lumeo auto-extend run
        lumeo policy run disks
        grep here /mnt/file
        """);
    assertThat(type("lumeo system show"))
        .containsPattern("vg/pool +thin-pool +32 MiB")
        .containsPattern("vg/vm-1 +thick +32 MiB .* ext4 at /mnt")
        .containsPattern("vg/logs +thick +32 MiB")
        .containsPattern("classic-snapshot .* vm-1 ");
    assertThat(type("! lumeo snapshot create vg/mail now --store 8M")).contains("--cachepool");
  }

  @Test
  void poolShowsOptionsAndFailsWritesImmediatelyIfConfigured() {
    type("lvcreate -T -L 4M -Zn --discards nopassdown -V 8M -n thin vg/pool");
    assertThat(type("lumeo system show")).containsPattern("vg/pool .* nopassdown +no +queue");

    type("lumeo pool set vg/pool error-if-no-space=true");

    assertThat(type("dmsetup table vg-pool-tpool")).contains("error_if_no_space");
    assertThat(type("lumeo system show")).containsPattern("vg/pool .* nopassdown +no +error");
  }

  private String type(String lines) {
    return shell.run(lines, "typed");
  }

  /// Returns the `doctor` output. The exit code only indicates severity.
  private String doctor() {
    var said = new StringBuilder();
    shell.lumeo("doctor --output json", said);
    assertThat(said).contains("\"problems\"");
    return said.toString();
  }

  private String[] activeAfterBoot() {
    type("vgchange -an vg; vgchange -aay vg");
    return active();
  }

  private String[] active() {
    return type("lvs --noheadings -o lv_name -S 'segtype=thin && lv_active=active'")
        .strip()
        .split("\\s+", -1);
  }
}
