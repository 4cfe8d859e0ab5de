package io.lumeo.compatibility.mount;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.compatibility.containers.CsiClient;
import io.lumeo.grpc.generated.Csi;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.LastRelease;
import io.lumeo.testing.rig.UserModeLinuxGuest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Remote mounts, the CSI driver and the host daemon on a Debian machine. The server runs in the
/// same guest, at an address that exists only while the network is online.
@Nightly
@Tag("host")
@Tag("service")
@Tag("bin")
class MountsUnderSystemdIT {
  private static final Path ROOT = Path.of(System.getProperty("lumeo.root")).toAbsolutePath();

  private static final String INSTALL =
      """
      dpkg --install "$scratch"/*.deb
      cat >/etc/systemd/system/far.service <<END
      [Service]
      ExecStart=lumeo up /srv/far --nbd 0.0.0.0:10809 --nbd-name 192.0.2.1 --rest 0 --volume-size 64M
      END
      cat >/etc/systemd/system/link.service <<END
      [Unit]
      Requires=far.service
      After=far.service
      Before=network-online.target
      [Service]
      Type=oneshot
      RemainAfterExit=yes
      ExecStart=busybox ip address add 192.0.2.1/32 dev lo
      ExecStop=busybox ip address del 192.0.2.1/32 dev lo
      ExecStop=sh -c 'lumeo volume list --dir /srv/far >/srv/volumes'
      [Install]
      WantedBy=network-online.target
      END
      systemctl enable --now link
      await 'test -e /srv/far/server.json'
      """;

  private static final String START_SERVER =
      """
      cat >/etc/lumeo/conf.d/tank.yaml <<END
      hosts: [{name: tank, kind: pool, directory: /var/lib/lumeo/pool}]
      server: {pool: {directory: /var/lib/lumeo/pool}}
      END
      systemctl enable --now lumeo-server
      """;

  @TempDir private Path scratch;
  private Path disk;
  private UserModeLinuxGuest guest;

  @AfterEach
  void destroyMachine() {
    if (guest != null) {
      guest.cutPower();
    }
  }

  @BeforeEach
  void createDisk() {
    script("packaging/dist", "--quick", "--deb", scratch);
    disk = scratch.resolve("root");
    ExternalTool.named("cp")
        .run("--sparse=always", script("quality/rig/fetch-tools", "debian"), disk)
        .expectSuccess();
  }

  private void install() {
    guest = UserModeLinuxGuest.bootSystemd(List.of(disk));
    shell(INSTALL);
  }

  /// The kernel can free the volumes' dirty pages only through the unprivileged server, which needs
  /// memory too.
  @Test
  void tenTimesTheMemoryIsWrittenToFourVolumesAtOnce() {
    var pool = scratch.resolve("pool");
    ExternalTool.named("mkfs.ext4").run("-q", "-F", pool, "12G").expectSuccess();
    guest = UserModeLinuxGuest.bootSystemd(List.of(disk, pool), 768);

    var log =
        shell(
            """
            mount --mkdir /dev/ubdb /var/lib/lumeo
            dpkg --install "$scratch"/*.deb
            """
                + START_SERVER
                + """
                for v in a b c d; do
                  lumeo volume create tank:$v 3G
                  lumeo volume mount tank:$v /srv/$v --fs ext4 --yes
                done
                printf '%s\\n' a b c d | xargs -P 4 -I @ dd if=/dev/zero of=/srv/@/f bs=1M count=1920 conv=fsync
                [ "$(du -m /var/lib/lumeo/pool/pool.data | cut -f1)" -ge 7680 ]

                # The next server has other namespaces, and must still replay the log.
                echo unflushed | dd of=/srv/a/g bs=1M conv=sync oflag=direct
                systemctl kill --signal=KILL lumeo-server
                dd if=/srv/a/g bs=1M iflag=direct | grep -a unflushed
                dmesg; journalctl -u lumeo-server
                """);

    assertThat(log).doesNotContain("Out of memory", "I/O error", "mapping log");
  }

  /// A container runtime replaces a pod by killing its control group. The host's `curl` is the gRPC
  /// client.
  @Test
  void mountsOutliveTheDriversPodTheDaemonAndTheirProxies() {
    install();
    var uuid =
        shell(
                "lumeo volume create /srv/far:claim 64M --tag lumeo.blank >&2; lumeo volume show /srv/far:claim -o json | jq -r .uuid")
            .strip();
    var stage =
        Csi.NodeStageRequest.newBuilder()
            .setVolumeId(uuid)
            .setStagingTargetPath("/srv/claim")
            .setVolumeCapability(CsiClient.fileSystem("ext4"))
            .build();
    shell(
        """
        pod() { systemd-run --unit=$1 -p Type=notify -p TimeoutStartSec=10min -p KillSignal=KILL lumeo csi --dir /srv/far --endpoint unix:///run/csi.sock --node-id n; }
        stage() {
          echo %s | base64 -d | chroot /host curl -sv --http2-prior-knowledge --unix-socket /run/csi.sock --data-binary @- \\
            -H content-type:application/grpc http://localhost/csi.v1.Node/NodeStageVolume 2>&1 | grep -a 'grpc-status: 0'
        }
        mount --bind /run /host/run; mount --make-private /host/run
        pod old; stage
        systemctl stop old
        dd if=/dev/urandom of=/srv/claim/f bs=4k count=1 conv=fsync
        pod new; stage; systemctl stop new
        pkill -KILL -f 'Mai[n] helper|[q]emu-storage-daemon'
        dd if=/srv/claim/f of=/dev/null bs=4k iflag=direct
        """
            .formatted(Base64.getEncoder().encodeToString(CsiClient.frame(stage))));

    // The packaged helper takes over, with the restrictions of its unit.
    assertThat(
            shell(
                """
                systemctl start lumeo-helper
                lumeo volume grant /srv/far:vol0 --client web --credentials /etc/web
                lumeo volume mount nbds://192.0.2.1/vol0 /srv/v --credentials /etc/web --fs ext4
                pkill -KILL -f '[q]emu-storage-daemon'
                dd if=/dev/urandom of=/srv/v/f bs=4k count=1 conv=fsync
                lumeo snapshot create /srv/far:vol0 s 2>&1
                [ $(pgrep -fc 'Mai[n] helper') = 1 ]
                journalctl -u lumeo-helper
                """))
        .doesNotContain("crash-consistent", "Operation not permitted", "EPERM");
  }

  @Test
  void volumeIsMountedAfterAPowerCutAndReleasedBeforeTheNetworkStops() {
    install();
    shell(
        """
        lumeo volume grant /srv/far:vol0 --client web --credentials /etc/web
        lumeo volume mount nbds://192.0.2.1/vol0 /srv/v --credentials /etc/web --fs ext4 --persistent --options wait=10m
        (umask 077; head -c 32 /dev/urandom | base64 >/etc/key)
        lumeo volume create /srv/far:secret 64M --encrypt --key-file /etc/key
        lumeo volume grant /srv/far:secret --client web
        lumeo volume mount nbds://192.0.2.1/secret /srv/e --credentials /etc/web --key-file /etc/key --fs ext4 --persistent --options wait=10m
        echo synced | tee /srv/v/one /srv/e/one; sync
        """);

    guest.cutPower();
    guest = UserModeLinuxGuest.bootSystemd(List.of(disk));
    shell("await 'systemctl is-active srv-v.mount'; grep -x synced /srv/v/one");
    shell(
        """
        await 'systemctl is-active srv-e.mount'; grep -x synced /srv/e/one
        findmnt -no SOURCE /srv/v | grep /dev/nbd
        lumeo volume resize /srv/far:vol0 256M
        await '[ $(df -m --output=size /srv/v | tail -1) -gt 200 ]'
        """);

    // A reload rereads the transient unit that unmounts.
    var settings =
        "systemctl show -p After -p ExecStop -p Environment 'lumeo-unmount-*' | tr ' =' '\\n' | sort";
    assertThat(shell(settings))
        .contains("flock")
        .isEqualTo(shell("systemctl daemon-reload; " + settings));
    guest.powerOffWith("echo unsynced | tee /srv/v/two /srv/e/two; systemctl poweroff");
    guest = UserModeLinuxGuest.bootSystemd(List.of(disk));
    assertThat(shell("cat /srv/volumes")).contains("vol0").doesNotContain("attached by");
    shell("await 'systemctl is-active srv-v.mount'; grep -x unsynced /srv/v/two");
    shell(
        """
        await 'systemctl is-active srv-e.mount'; grep -x unsynced /srv/e/two
        lumeo volume revoke /srv/far:vol0 --client web
        dd if=/srv/v/two iflag=direct bs=4k 2>&1 | grep 'Input/output error'
        """);
  }

  @Test
  void oneCommandLetsQemuReachItsVolumesAndNothingElse() {
    guest = UserModeLinuxGuest.bootSystemd(List.of(disk));
    shell("dpkg --install \"$scratch\"/*.deb\n" + START_SERVER);
    shell(
        "adduser --system --group libvirt-qemu; addgroup --system libvirt; lumeo volume create tank:private 64M");
    var grant = "lumeo volume grant tank:vol0 --user libvirt-qemu 2>&1";
    assertThat(shell(grant)).contains("lumeo service prepare-libvirt");
    shell("lumeo service prepare-libvirt --allow-freeze");
    assertThat(shell(grant)).doesNotContain("prepare-libvirt");
    var check =
        """
        open() {
          echo '{"execute":"qmp_capabilities"} {"execute":"quit"}' | runuser -u $1 -- qemu-storage-daemon --chardev stdio,id=m --monitor m \\
            --blockdev nbd,node-name=n,read-only=on,server.type=unix,server.path=/var/lib/lumeo/pool/nbd.sock,export=$2 >&2
        }
        systemctl start lumeo-server
        open libvirt-qemu vol0
        if open libvirt-qemu private || runuser -u nobody -- test -x /var/lib/lumeo; then exit 1; fi
        ps -o supgrp= $(systemctl show --value -p MainPID lumeo-server) | grep -q libvirt
        find /var/lib/lumeo -type f,s -exec runuser -u libvirt-qemu -- test -r {} ';' -printf '%P\\n'
        """;
    assertThat(shell(check).lines()).as("readable files").containsExactly("pool/nbd.sock");
    guest.powerOffWith("systemctl poweroff");
    guest = UserModeLinuxGuest.bootSystemd(List.of(disk));
    shell(check);
  }

  /// Each mount has a writer that records every number once it has been flushed.
  @Test
  void mountsOfTheLastReleaseSurviveTheUpgradeUnderLoad() throws IOException {
    Files.copy(LastRelease.debianPackage(), scratch.resolve("released"));
    guest = UserModeLinuxGuest.bootSystemd(List.of(disk), 2048);
    shell(INSTALL.replace("*.deb", "released") + START_SERVER);
    assertThat(shell("lumeo --version")).contains(LastRelease.VERSION);
    var progress =
        """
        for v in local secret remote; do
          export v n=$(wc -l <"$scratch/$v") scratch
          await '[ $(wc -l <"$scratch/$v") -gt $((n + 3)) ]'
        done
        """;
    shell(
        """
        (umask 077; head -c 32 /dev/urandom | base64 >/etc/key)
        lumeo volume create tank:local 64M
        lumeo volume create tank:secret 64M --encrypt --key-file /etc/key
        lumeo volume grant /srv/far:vol0 --client web --credentials /etc/web
        lumeo volume mount tank:local /srv/local --fs ext4 --persistent --yes
        lumeo volume mount tank:secret /srv/secret --fs ext4 --key-file /etc/key --persistent --yes
        lumeo volume mount nbds://192.0.2.1/vol0 /srv/remote --credentials /etc/web --fs ext4 --persistent --options wait=10m
        echo 'for n in $(seq 99999); do echo $n >>/srv/$1/log; sync /srv/$1/log; echo $n; sleep 1; done >>"$2"' >/run/load
        for v in local secret remote; do touch "$scratch/$v"; systemd-run --unit=load-$v sh -e /run/load $v "$scratch/$v"; done
        lumeo snapshot create tank:local released
        """
            + progress);

    var output =
        shell(
            """
            exec 2>&1
            dpkg --install "$scratch"/*.deb
            systemctl restart far
            %1$s
            for v in tank:local tank:secret /srv/far:vol0; do lumeo volume resize $v 256M; done
            lumeo snapshot create tank:local upgraded
            for v in local secret remote; do await "[ \\$(df -m --output=size /srv/$v | tail -1) -gt 200 ]"; done
            if lumeo snapshot rollback tank:local@released --yes; then exit 1; fi
            %1$s
            systemctl stop 'load-*'
            lumeo audit verify
            dmesg
            """
                .formatted(progress));
    assertThat(output).doesNotContain("I/O error", "crash-consistent");
    assertThat(
            guest.powerOffWith(
                "echo unsynced | tee /srv/local/last /srv/secret/last /srv/remote/last; systemctl poweroff"))
        .doesNotContain("I/O error");

    guest = UserModeLinuxGuest.bootSystemd(List.of(disk), 2048);
    for (var volume : List.of("local", "secret", "remote")) {
      assertThat(
              shell(
                  "await 'systemctl is-active -q /srv/%1$s'; cat /srv/%1$s/log /srv/%1$s/last"
                      .formatted(volume)))
          .startsWith(Files.readString(scratch.resolve(volume)))
          .contains("unsynced");
    }
  }

  private String shell(String script) {
    var result =
        guest.shell(
            "scratch='/host%s'\nawait() { timeout 240 sh -c \"until $1; do sleep 2; done\"; }\n%s"
                .formatted(scratch, script),
            TestTimeouts.LONG_JOB);
    assertThat(result.exit())
        .withFailMessage(() -> result + guest.shell("journalctl --boot --lines=40").stdout())
        .isZero();
    return result.stdout();
  }

  private static String script(String path, Object... arguments) {
    return ExternalTool.of(List.of(ROOT.resolve(path).toString()))
        .with("JAVA_HOME", System.getProperty("java.home"))
        .within(TestTimeouts.LONG_JOB)
        .run(arguments)
        .expectSuccess()
        .stdout()
        .strip();
  }
}
