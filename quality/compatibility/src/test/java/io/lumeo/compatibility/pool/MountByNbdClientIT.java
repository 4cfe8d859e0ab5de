package io.lumeo.compatibility.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.compatibility.ScriptLauncher;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.UserModeLinuxGuest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests `lumeo volume mount` with kernel NBD devices. The server and the commands run in a guest,
/// which has no QEMU.
@Tag("cli")
@Tag("host")
@Tag("service")
class MountByNbdClientIT {
  /// Stops the server under more writes than the kernel's queue and the socket hold. `$load`
  /// verifies them at its end. The queue cannot fill while fio waits for the file system's
  /// metadata, so the server then continues and is stopped again.
  private static final String FILL_QUEUE =
      """
      job='--name=full --thread --directory=/mnt/vol0 --size=32M --bs=32k --rw=randwrite --direct=1
        --ioengine=libaio --iodepth=256 --verify=crc32c --output=/run/full.log'
      written() { awk '{ print $7 }' /sys/block/nbd1000/stat; }
      fio $job --create_only=1; sync
      stop_with_full_queue() {
        start=$(written)
        kill -CONT "$(cat /run/up.pid)"
        until [ "$(written)" -gt $((start + 2048)) ]; do kill -0 $load || exit 1; done
        kill -STOP "$(cat /run/up.pid)"
        for _ in $(seq 20); do
          [ "$(awk '{ print $9 }' /sys/block/nbd1000/stat)" -lt 8 ] || return 0
          sleep 0.1
        done
        return 1
      }
      fio $job & load=$!
      until stop_with_full_queue; do :; done
      """;

  private UserModeLinuxGuest guest;

  @TempDir private Path scratch;

  private void boot(Function<List<Path>, UserModeLinuxGuest> kernel) {
    var disk = scratch.resolve("disk");
    ExternalTool.named("truncate").run("-s", "64M", disk).expectSuccess();
    guest = kernel.apply(List.of(disk));
    guest
        .shell(
            """
            busybox ifconfig lo up
            mount --bind /bin/false "$(command -v qemu-storage-daemon)"
            mkdir -p /mnt/vol0 /dev/shm /run/bin
            ln -s '%s' /run/bin/lumeo
            cat >/run/lumeo <<'SCRIPT'
            #!/bin/sh
            cd /run
            LUMEO_SUPERVISED=1 LUMEO_JAVA_OPTIONS='%s' exec /run/bin/lumeo "$@"
            SCRIPT
            chmod +x /run/lumeo
            """
                .formatted(ScriptLauncher.target(), Launcher.IN_GUEST))
        .expectSuccess();
  }

  private void serve(Function<List<Path>, UserModeLinuxGuest> kernel) {
    boot(kernel);
    guest
        .shell(
            """
            cat >/run/up <<'SCRIPT'
            rm -f /run/pool/server.json
            /run/lumeo up /run/pool --nbd unix --rest 0 --data-size 1G --volume-size 200M >/run/up.log 2>&1 &
            until [ -e /run/pool/server.json ]; do
              kill -0 $! || { cat /run/up.log >&2; exit 1; }
              busybox usleep 100000
            done
            echo $! >/run/up.pid
            SCRIPT
            sh /run/up
            """)
        .expectSuccess();
  }

  @AfterEach
  void stop() {
    guest.close();
  }

  private String lumeo(String words) {
    return guest
        .shell("export PATH=/run:$PATH LUMEO_DIR=/run/pool; lumeo " + words)
        .expectSuccess()
        .stdout();
  }

  /// Runs a script while fio writes and verifies new blocks without flushing, until its first
  /// error.
  private void underLoad(String script) {
    guest
        .shell(
            """
            cd /run; rm -f stop; export PATH=/run:$PATH LUMEO_DIR=/run/pool
            until [ -e stop ]; do
              fio --name=load --thread --directory=/mnt/vol0 --size=4M --bs=64k --rw=randwrite --direct=1 \\
                --rate_iops=20 --verify=crc32c --randrepeat=0 --unlink=1 --output=load.log
              sync; fstrim /mnt/vol0
            done & load=$!
            %s
            touch stop; wait $load
            """
                .formatted(script),
            TestTimeouts.LONG_JOB)
        .expectSuccess();
  }

  @Test
  void busyVolumeGrowsAndSurvivesItsServer() {
    serve(UserModeLinuxGuest::boot);
    growAndRestart();
  }

  /// As in Harvester's issue 10708, LVM would hang on the device.
  @Test
  void swapAndAHungServerAreDiagnosedAndForceNeedsNoServer() {
    serve(UserModeLinuxGuest::boot);
    lumeo("volume mount vol0 /mnt/vol0 --fs ext4");
    guest
        .shell(
            """
            cd /run; export PATH=/run:$PATH; set -x
            mount --bind /run/lvm-system /etc/lvm
            sed -i /filter/d /etc/lvm/lvm.conf
            [ "$(cat /proc/$(cat up.pid)/oom_score_adj)" = -900 ]
            vgcreate vg /dev/ubd?
            head -c 1M /dev/zero >'/mnt/vol0/my swap'; mkswap '/mnt/vol0/my swap'; swapon '/mnt/vol0/my swap'
            %s
            lumeo pool list | grep -w vg
            if lumeo doctor >report; then exit 1; fi
            cat report
            grep 'CRITICAL.*vol0' report; grep "swapoff '/mnt/vol0/my swap'" report
            tr -s ' \\n' ' ' <report | grep 'is waiting: the server at /run/pool/nbd.sock does not answer'
            vgs --config "devices/global_filter=$(grep -o '."r|.*' report)" vg
            lumeo volume umount /mnt/vol0 --force --yes
            if wait $load; then exit 1; fi
            [ "$(grep -c /mnt/vol0 /proc/mounts)" = 0 ]
            """
                .formatted(FILL_QUEUE),
            TestTimeouts.LONG_JOB)
        .expectSuccess();
  }

  @Test
  @Nightly
  void busyVolumeGrowsAndSurvivesItsServerOnAnOlderKernel() {
    serve(UserModeLinuxGuest::bootDebian12);
    growAndRestart();
  }

  @Test
  @Nightly
  void busyClusterVolumeGrowsAndSurvivesItsGateway() throws IOException {
    var cluster = new ClusterAdminDirectory(scratch.resolve("c"));
    LocalCluster.create(cluster, new LocalCluster.ClusterTopology(1, 1, 1, "127.0.0.1"))
        .routeTo("gateway-1");
    boot(disks -> UserModeLinuxGuest.boot(disks, 2048));
    guest
        .shell(
            """
            cd /run; cp -a '%s' pool
            sed -i s/32G/512M/ pool/configs/datanode-1.json
            for role in master datanode gateway; do
              ./lumeo cluster $role -config pool/configs/$role-1.json >$role.log 2>&1 &
              echo $! >$role.pid
            done
            until [ -S pool/nbd.sock ]; do
              for role in master datanode gateway; do kill -0 "$(cat $role.pid)" || { cat $role.log; exit 1; }; done
              sleep 1
            done
            """
                .formatted(cluster.path()),
            TestTimeouts.LONG_JOB)
        .expectSuccess();
    lumeo("volume create vol0 100M -O replicas=1");
    lumeo("volume mount vol0 /mnt/vol0 --fs ext4");

    underLoad(
        """
        lumeo volume resize vol0 200M
        [ "$(df -m --output=size /mnt/vol0 | tail -n 1)" -gt 150 ]
        head -c 65536 /dev/urandom >unflushed
        dd if=unflushed of=/mnt/vol0/unflushed bs=64k oflag=direct
        kill -KILL "$(cat gateway.pid)"
        lumeo cluster gateway -config pool/configs/gateway-1.json >gateway.log 2>&1 &
        dd if=/mnt/vol0/unflushed bs=64k iflag=direct | cmp - unflushed
        dmesg | grep 'reconnected socket'
        """);
    lumeo("volume umount vol0");
  }

  /// The directory belongs to root, so only the handshake can tell that another program serves it.
  @Test
  @Nightly
  void redirectedSocketGetsNoDataAndAForcedDetachFailsTheIo() {
    serve(UserModeLinuxGuest::boot);
    lumeo("volume mount vol0 /mnt/vol0 --fs ext4");
    underLoad(
        """
        kill -KILL "$(cat up.pid)"; rm pool/nbd.sock
        nbdkit --unix pool/nbd.sock --pidfile /run/nbdkit.pid --filter=log memory 1G logfile=/run/nbdkit.log
        until grep -q 'is not Lumeo' lumeo-host/*.log; do sleep 1; done
        [ "$(grep -Ewc 'Read|Write' nbdkit.log)" = 0 ]
        kill "$(cat nbdkit.pid)"; rm -f pool/nbd.sock
        sh up
        """);

    // A JVM that waits for reuse would keep its copy of the mount.
    guest
        .shell(
            "unshare --mount sh -ec 'mount -t tmpfs none /run/lumeo-attachments; /run/lumeo volume detach vol0 --force --yes --dir /run/pool; rm -rf /run/bin/lumeo.jvms'")
        .expectSuccess();

    assertThat(guest.shell("dd if=/dev/nbd1000 of=/dev/null count=1 iflag=direct").stderr())
        .contains("Input/output error");
    lumeo("volume umount vol0");
  }

  private void growAndRestart() {
    lumeo("volume mount vol0 /mnt/vol0 --fs ext4");
    underLoad(
        """
        lumeo volume resize vol0 400M
        [ "$(df -m --output=size /mnt/vol0 | tail -n 1)" -gt 300 ]
        [ "$(dmesg | grep -c 'reconnected socket')" = 0 ]

        # Large writes would fill the socket, and no timer runs while the kernel waits to send.
        mount -o remount,noinit_itable /mnt/vol0; sync

        # A request that is in flight outlasts its timer, and then its server.
        stuck=$(dmesg | grep -c 'stuck request' || true)
        kill -STOP "$(cat up.pid)"
        until [ "$(dmesg | grep -c 'stuck request')" -gt "$stuck" ]; do sleep 0.2; done
        kill -KILL "$(cat up.pid)"
        sh up
        echo 'by nbd' >/mnt/vol0/note
        """);
    guest
        .shell(
            FILL_QUEUE
                + "kill -KILL $(cat /run/up.pid); sh /run/up; wait $load || { cat /run/full.log; exit 1; }",
            TestTimeouts.LONG_JOB)
        .expectSuccess();
    lumeo("volume umount vol0");
    guest
        .shell("! grep /mnt/vol0 /proc/mounts | grep nbd; test ! -e /sys/block/nbd1000/pid")
        .expectSuccess();

    lumeo("volume mount vol0 /mnt/vol0");
    assertThat(guest.shell("cat /mnt/vol0/note").stdout()).isEqualTo("by nbd\n");

    // Another user takes over the device without Lumeo's knowledge.
    guest
        .shell(
            """
            umount /mnt/vol0
            nbd-client -d /dev/nbd1000
            nbd-client -unix /run/pool/nbd.sock -N vol0 /dev/nbd1000
            """)
        .expectSuccess();
    // "Not found", unless the plain umount has not released the attachment yet.
    lumeo("volume umount vol0 || [ $? = 3 ]");
    guest.shell("test -e /sys/block/nbd1000/pid && nbd-client -d /dev/nbd1000").expectSuccess();
  }

  @Test
  void encryptedVolumeGrowsWithoutItsKeyFileAndIsTrimmed() {
    serve(UserModeLinuxGuest::boot);
    guest.loadEncryption();
    guest
        .shell("for k in old new; do head -c 32 /dev/urandom | base64 >/run/$k.key; done")
        .expectSuccess();
    lumeo("volume create secret 100M --encrypt --key-file /run/old.key");
    lumeo("volume mount secret /mnt/vol0 --fs ext4");
    lumeo("volume change-key secret --key-file /run/old.key --new-key-file /run/new.key");
    guest.shell("echo kept >/mnt/vol0/note; sync; mv /run/new.key /run/away").expectSuccess();
    lumeo("volume resize secret 200M");
    guest
        .shell(
            """
            cd /run; export PATH=/run:$PATH LUMEO_DIR=/run/pool
            used() { du -m pool/pool.data | cut -f1; }
            [ "$(df -m --output=size /mnt/vol0 | tail -n 1)" -gt 150 ]
            yes plaintext | head -c 12M >/mnt/vol0/large; sync; rm /mnt/vol0/large; sync
            [ "$(head -c 64M pool/pool.data | grep -c plaintext)" = 0 ]
            before=$(used)
            lumeo volume trim secret
            until [ "$(used)" -lt $((before - 10)) ]; do sleep 0.2; done

            umount /mnt/vol0
            while [ -n "$(ls lumeo-attachments)" ]; do sleep 0.2; done
            lumeo volume mount secret /mnt/vol0 --key-file old.key 2>&1 | grep 'does not open'
            lumeo volume mount secret /mnt/vol0 --key-file away
            grep kept /mnt/vol0/note
            lumeo volume umount secret
            [ ! -e /sys/block/dm-0 ] && [ ! -e /sys/block/nbd1000/pid ]
            """)
        .expectSuccess();
  }

  @Test
  @Nightly
  void keyOfALogicalVolumeIsChanged() {
    serve(UserModeLinuxGuest::boot);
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
