package io.lumeo.compatibility.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.UserModeLinuxGuest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests `lumeo volume mount` with kernel NBD devices. The server, the commands and the CSI driver
/// all run in a guest.
@Tag("cli")
@Tag("host")
@Tag("service")
class MountByNbdClientIT {
  private UserModeLinuxGuest guest;

  @BeforeEach
  void serve(@TempDir Path scratch) {
    var disk = scratch.resolve("disk");
    ExternalTool.named("truncate").run("-s", "64M", disk).expectSuccess();
    guest = UserModeLinuxGuest.boot(List.of(disk));
    guest
        .shell(
            """
            busybox ifconfig lo up
            mkdir -p /mnt/vol0 /dev/shm
            cat >/run/lumeo <<'SCRIPT'
            #!/bin/sh
            LUMEO_JAVA_OPTIONS='%s' exec '%s' "$@"
            SCRIPT
            chmod +x /run/lumeo
            cat >/run/up <<'SCRIPT'
            rm -f /run/pool/server.json
            /run/lumeo up /run/pool --nbd unix --rest 0 --data-size 1G >/run/up.log 2>&1 &
            until [ -e /run/pool/server.json ]; do
              kill -0 $! || { cat /run/up.log >&2; exit 1; }
              busybox usleep 100000
            done
            echo $! >/run/up.pid
            SCRIPT
            sh /run/up
            """
                .formatted(Launcher.IN_GUEST, Launcher.path()))
        .expectSuccess();
  }

  @AfterEach
  void stop() {
    guest.close();
  }

  private String lumeo(String words) {
    return guest.shell("/run/lumeo " + words + " --dir /run/pool").expectSuccess().stdout();
  }

  @Test
  void filesSurviveAServerRestartAndForeignDeviceIsUntouched() throws IOException {
    lumeo("volume mount vol0 /mnt/vol0 --fs ext4");
    guest
        .shell(
            """
            grep '^/dev/nbd0 /mnt/vol0 ext4' /proc/mounts
            kill -KILL "$(cat /run/up.pid)"
            (echo 'by nbd' >/mnt/vol0/note && sync /mnt/vol0/note) &
            writer=$!
            sh /run/up
            wait $writer
            """)
        .expectSuccess();
    lumeo("volume umount vol0");
    guest
        .shell("! grep /mnt/vol0 /proc/mounts | grep nbd; test ! -e /sys/block/nbd0/pid")
        .expectSuccess();

    lumeo("volume mount vol0 /mnt/vol0");
    assertThat(guest.shell("cat /mnt/vol0/note").stdout()).isEqualTo("by nbd\n");

    // Another user takes over the device without Lumeo's knowledge.
    guest
        .shell(
            """
            umount /mnt/vol0
            nbd-client -d /dev/nbd0
            nbd-client -unix /run/pool/nbd.sock -N vol0 /dev/nbd0
            """)
        .expectSuccess();
    // "Not found", unless the plain umount has not released the attachment yet.
    assertThat(guest.shell("/run/lumeo volume umount vol0 --dir /run/pool").exit()).isIn(0, 3);
    guest.shell("test -e /sys/block/nbd0/pid && nbd-client -d /dev/nbd0").expectSuccess();
  }

  @Test
  @Nightly
  void encryptedVolumeGrowsWithoutItsKeyFileAndOpensInDmCrypt() throws IOException {
    guest.loadEncryption();
    guest
        .shell("for k in old new; do head -c 32 /dev/urandom | base64 >/run/$k.key; done")
        .expectSuccess();
    lumeo("volume create secret 100M --encrypt --key-file /run/old.key");
    lumeo("volume mount secret /mnt/vol0 --fs ext4");
    lumeo("volume change-key secret --key-file /run/old.key --new-key-file /run/new.key");
    guest.shell("echo kept >/mnt/vol0/note; sync; mv /run/new.key /run/away").expectSuccess();
    lumeo("volume resize secret 200M");
    lumeo("volume umount secret");

    var page =
        Files.readString(Path.of(System.getProperty("lumeo.root"), "docs/how-to/encryption.md"));
    var trim = page.substring(page.indexOf("device=$("), page.lastIndexOf("```"));
    var result =
        guest.shell(
            "cd /run; mv away new.key; export PATH=/run:$PATH LUMEO_DIR=/run/pool\n"
                + trim.replace("fstrim", "cat /mnt/note; fstrim"));
    assertThat(result.expectSuccess().stdout()).startsWith("kept");
  }

  @Test
  @Nightly
  void keyOfALogicalVolumeIsChanged() {
    guest.loadEncryption();

    guest
        .shell(
            """
            cd /run; echo old >old; echo new >new
            mount --bind /run/lvm-system /etc/lvm
            vgcreate vg /dev/ubd?
            ./lumeo volume create local:vg/secret 20M --encrypt --key-file /run/old
            ./lumeo volume change-key local:vg/secret --key-file /run/old --new-key-file /run/new
            lvs -o tags vg/secret | grep key-file=/run/new
            cryptsetup open --test-passphrase --key-file new /dev/vg/secret
            ! cryptsetup open --test-passphrase --key-file old /dev/vg/secret
            """)
        .expectSuccess();
  }
}
