package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.FetchedTools;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.UserModeLinuxGuest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Follows a Debian machine with its own kernel and systemd from the installation of the package to
/// its removal. The nightly check then recovers it from its backups. The checksums of its files and
/// the database's acknowledged rows are kept outside the machine, and compared after every event.
///
/// The packaged server has the pool `tank` and its state on the second disk. The third disk has a
/// pool of `lumeo up`, which becomes a service.
@FirstBatch
@Tag("packaging")
@Tag("bin")
@Tag("host")
@Tag("service")
@Tag("server")
@Tag("helper")
@Tag("filesystem")
class MachineLifeIT {
  private static final Path ROOT = Path.of(System.getProperty("lumeo.root")).toAbsolutePath();

  /// Debian's PostgreSQL unit requires the mounts of this directory.
  private static final String DATABASE = "/var/lib/postgresql";

  private static final String MOUNT_BY_HAND =
      "lumeo volume mount tank:vol0 /srv/by-hand --fs ext4 --yes";

  private static final String CONFIGURATION =
      """
      hosts: [{name: tank, kind: pool, directory: /var/lib/lumeo/pool}]
      server: {pool: {directory: /var/lib/lumeo/pool}}
      policies: [{id: often, volumes: [{name: db}], schedule: "* * * * *", retention: {last: 60}}]
      growth: [{name: db, volume: db, threshold: 60%, step: 256M, maximum: 512M}]
      channels: [{name: file, kind: command, command: [/usr/bin/tee, -a, /run/lumeo/alerts]}]
      """;

  /// `await` gives up before the rig does, so that a failure can show the journal.
  private static final String FUNCTIONS =
      """
      await() { timeout 480 sh -c "until $1; do sleep ${2:-1}; done"; }
      fails() { if "$@" 2>&1; then exit 1; fi; }
      sql() { runuser -u postgres -- psql -qAt -c "$1"; }
      """;

  @TempDir private Path scratch;
  private final Map<String, String> checksums = new TreeMap<>();
  private List<Path> disks;
  private UserModeLinuxGuest guest;

  @BeforeEach
  void createMachine() {
    // The AOT cache makes little difference in this guest.
    script("packaging/dist").run("--quick", "--deb", scratch).expectSuccess();
    installDebian();
  }

  /// Boots from new disks.
  private void installDebian() {
    var debian = FetchedTools.path("debian");
    disks = List.of(scratch.resolve("root"), scratch.resolve("tank"), scratch.resolve("other"));
    ExternalTool.named("cp").run("--sparse=always", debian, disks.getFirst()).expectSuccess();
    for (var disk : disks.subList(1, 3)) {
      ExternalTool.named("mkfs.ext4").run("-q", "-F", "-m0", disk, "2G").expectSuccess();
    }
    boot(disks);
    shell(
        """
        echo "DefaultEnvironment='LUMEO_JAVA_OPTIONS=$LUMEO_JAVA_OPTIONS'" >>/etc/systemd/system.conf
        systemctl set-environment "LUMEO_JAVA_OPTIONS=$LUMEO_JAVA_OPTIONS"
        """);
  }

  @AfterEach
  void destroyMachine() {
    if (guest != null) {
      guest.cutPower();
    }
  }

  @Test
  void nothingIsLostFromInstallationToRemoval() throws IOException {
    install();
    unitsCanLoadKernelModules();
    startDatabaseOnPersistentMount();
    var writtenAt = writeUnsyncedFile();
    installPoolAsService();
    scheduledSnapshotHasUnsyncedFile(writtenAt);
    fileSystemGrowsAutomatically();
    fullDiskRaisesAlert();
    upgradeUnderLoad();
    replaceFailingDisk();
    cutPower();
    powerOffWithUnsyncedFiles();
    bootWithALateDisk();
    if (Boolean.getBoolean("nightly")) {
      backUp();
      remove();
      recoverOnANewMachine();
    } else {
      remove();
    }
  }

  private void install() throws IOException {
    Files.writeString(scratch.resolve("tank.yaml"), CONFIGURATION);
    shell(
        """
        echo '/dev/ubdb /var/lib/lumeo ext4 X-mount.mkdir 0 2' >>/etc/fstab
        e2label /dev/ubdc other
        echo 'LABEL=other /srv/disk ext4 X-mount.mkdir,nofail,x-systemd.device-timeout=1h' >>/etc/fstab
        mount --all
        dpkg --install "$scratch"/*.deb
        cp "$scratch/tank.yaml" /etc/lumeo/conf.d/
        systemctl enable --now lumeo-server
        """);
    assertThat(shell("ps -o user= " + mainProcess("lumeo-server"))).isEqualTo("lumeo");
  }

  /// LVM runs `modprobe` for the first snapshot after a boot, within the unit's restrictions.
  private void unitsCanLoadKernelModules() {
    shell(
        """
        probe() {
          test ! -e /sys/module/$2
          sed -E "s,^ExecStart=.*,ExecStart=/sbin/modprobe $2,; s,^Type=.*,Type=oneshot,; /^(Restart|Watchdog|.*Directory|After|Wants)/d" \\
            /usr/lib/systemd/system/lumeo-$1.service >/run/systemd/system/probe-$1.service
          systemctl start probe-$1
          test -e /sys/module/$2
        }
        probe agent dm_snapshot
        probe helper dm_zero
        """);
  }

  private void startDatabaseOnPersistentMount() {
    shell(
        """
        lumeo volume create tank:db 256M
        lumeo volume mount tank:db $database --fs ext4 --persistent --yes
        pg_createcluster 15 main --start -- --data-checksums
        sql 'create table ledger (id serial primary key, text text default md5(random()::text))'
        """);
    assertThat(shell("findmnt -no SOURCE,FSTYPE $database")).matches("/dev/nbd\\d+ +ext4");
    startTransactions();
  }

  private String writeUnsyncedFile() {
    write(DATABASE + "/unsynced", "100K");
    return shell("date -u +%FT%T.%N");
  }

  private void installPoolAsService() {
    var refusal =
        shell(
            """
            mkfs.ext4 -q -b 4096 "$scratch/old" 256M
            modprobe dm-mod
            dmsetup create old --table "0 524288 linear $(losetup --find --show "$scratch/old") 0"
            mount --mkdir /dev/mapper/old /srv/old
            chown daemon /srv/old
            setpriv --reuid=daemon lumeo up /srv/old/my-pool --rest 0 --volume-size 64M >/dev/null &
            await 'test -e /srv/old/my-pool/server.json'
            fails lumeo service install /srv/old/my-pool
            kill $!
            wait
            """);
    assertThat(refusal).contains("is served by process");
    shell(
        """
        lumeo service install /srv/old/my-pool --rest 9001
        lumeo volume mount /srv/old/my-pool:vol0 /srv/other --fs ext4 --persistent --yes
        """);
    write("/srv/other/file", "1M");
    shell("lumeo volume trim /srv/old/my-pool:vol0"); // as root, in another user's pool

    assertThat(shell("runuser -u daemon lumeo snapshot create /srv/old/my-pool:vol0 frozen 2>&1"))
        .doesNotContain("crash-consistent");
  }

  private void scheduledSnapshotHasUnsyncedFile(String writtenAt) {
    shell(
        """
        export first='[.items[] | select(.createdAt > "%s")] | min_by(.createdAt).address'
        await 'lumeo snapshot list tank:db -o json | jq -er "$first" >/run/snapshot' 5
        lumeo snapshot mount "$(cat /run/snapshot)" /srv/snapshot --yes
        """
            .formatted(writtenAt));
    assertThat(checksum("/srv/snapshot/unsynced"))
        .as(() ->
            "the file written at %s; snapshots and log:%n%s"
                .formatted(
                    writtenAt,
                    shell(
                        """
                        cat /run/snapshot
                        lumeo snapshot list tank:db -o json | jq -c '.items[] | [.address, .createdAt, .tags]'
                        lumeo audit list -o json | jq -c '.items[]'
                        journalctl --boot --lines=80 --no-hostname
                        """)))
        .isEqualTo(checksums.get(DATABASE + "/unsynced"));
    shell("umount /srv/snapshot");
  }

  /// Both files together are larger than the original file system.
  private void fileSystemGrowsAutomatically() {
    write(DATABASE + "/large", "120M");
    shell("await '[ $(df -m --output=size $database | tail -n 1) -gt 400 ]'");
    write(DATABASE + "/larger", "140M");
    verify();
  }

  /// The database is paused meanwhile, because a write to a new block would fail.
  private void fullDiskRaisesAlert() {
    shell(
        """
        fails grep -sE 'PoolDiskFull|PoolOutOfSpace' /run/lumeo/alerts
        await 'fsfreeze --freeze $database'
        fails fallocate --length 2G /var/lib/lumeo/filler
        fails cp /dev/zero /var/lib/lumeo/filler-rest
        await 'grep -qsE "PoolDiskFull|PoolOutOfSpace" /run/lumeo/alerts'
        rm /var/lib/lumeo/filler*
        fsfreeze --unfreeze $database
        """);
    awaitTransaction();
    verify();
  }

  private void upgradeUnderLoad() {
    var units = List.of("lumeo-server", "lumeo-helper", "'lumeo-pool@*'");
    var before = units.stream().map(this::mainProcess).toList();
    var postgres = mainProcess("postgresql@15-main");
    write(DATABASE + "/before-upgrade", "1M");
    shell("dpkg --install \"$scratch\"/*.deb");

    assertThat(units)
        .map(this::mainProcess)
        .doesNotContain("0")
        .doesNotContainAnyElementsOf(before);
    assertThat(mainProcess("postgresql@15-main")).isEqualTo(postgres);
    awaitTransaction();
    verify();
  }

  /// The next boot has only the new disk.
  private void replaceFailingDisk() {
    var diagnosis =
        shell(
            """
            # The padding keeps other files off the bad page.
            printf '%4096s%-8192s' '' on-a-bad-sector >/srv/other/doomed; sync /srv/other/doomed
            bad=$(($(grep -abo on-a-bad-sector "$scratch/old" | cut -d: -f1) / 4096 * 8))
            disk=$(dmsetup table old | cut -d' ' -f4)
            printf '%s\\n' "0 $bad linear $disk 0" "$bad 8 error" \\
              "$((bad + 8)) $((524280 - bad)) linear $disk $((bad + 8))" | dmsetup load old
            dmsetup resume old
            dd if=/srv/old/my-pool/pool.data iflag=nocache count=0
            fails dd if=/srv/other/doomed of=/dev/null bs=4K iflag=direct
            fails lumeo doctor --dir /srv/old/my-pool
            """);
    assertThat(diagnosis).contains("flush errors", "vol0 is damaged");

    var server = mainProcess("'lumeo-pool@*'");
    var move =
        shell(
            """
            until test -e /run/moved; do date | dd of=/srv/other/load conv=fsync status=none; sleep 0.5; done &
            fails lumeo pool move /srv/disk/my-pool --dir /srv/old/my-pool
            touch /run/moved; wait $!
            """);
    assertThat(move).contains("moved the pool", "vol0: damaged at");
    shell(
        """
        umount /srv/old; dmsetup remove --retry old
        fails grep -r srv.old /etc/fstab /etc/systemd/system
        fails dd if=/srv/other/doomed of=/dev/null bs=4K iflag=direct
        dd if=/dev/zero of=/srv/other/doomed bs=12K count=1 oflag=direct conv=notrunc
        """);
    assertThat(mainProcess("'lumeo-pool@srv-old*'")).isEqualTo(server);
    verify();
  }

  private void cutPower() {
    write(DATABASE + "/flushed", "1M");
    // As an administrator would write it who has not read the manual.
    shell(
        "sed -i -E '/postgresql/s/ lumeo [^ ]+/ lumeo defaults/' /etc/fstab; grep 'lumeo defaults' /etc/fstab");
    shell("sync --file-system /etc; sync " + String.join(" ", checksums.keySet()));
    awaitTransaction();
    guest.cutPower();

    boot(disks);
    assertThat(shell("systemctl is-system-running --wait")).isEqualTo("running");
    verify();
  }

  private void powerOffWithUnsyncedFiles() {
    shell(MOUNT_BY_HAND);
    startTransactions();
    shell("systemctl daemon-reload"); // as every package upgrade does; it rereads transient units
    // This service declares no dependency, keeps a mount busy, and is slow to stop.
    shell(
        """
        systemd-run --description=slow --property=KillMode=mixed sh -c 'cd /srv/other
          trap "sleep 15; echo late | tee late /srv/by-hand/late" TERM
          sleep 1d & touch /run/started; wait'
        await 'test -e /run/started'
        """);
    var script = "echo saved | tee $database/note /srv/other/note /srv/by-hand/note; poweroff";
    assertThat(guest.powerOffWith(prelude() + script)).doesNotContain("I/O error");
  }

  private void bootWithALateDisk() {
    boot(disks.subList(0, 2));
    shell("await 'systemctl is-active multi-user.target'; await pg_isready");
    assertThat(shell("find /srv/disk /srv/other -mindepth 1")).as("a new pool").isEmpty();

    shell("losetup --find \"$scratch/other\"; await 'systemctl is-active /srv/other'");
    shell(MOUNT_BY_HAND);
    assertThat(shell("cat $database/note /srv/other/note /srv/by-hand/note"))
        .isEqualTo("saved\nsaved\nsaved");
    assertThat(shell("cat /srv/other/late /srv/by-hand/late")).isEqualTo("late\nlate");
    assertThat(shell("journalctl --output=cat"))
        .doesNotContain(
            "ordering cycle", "Missing '='", "Ignoring unknown", "logback", "disconnecting '");
    verify();
  }

  /// The two large files would only add time.
  private void backUp() {
    checksums.keySet().removeIf(file -> file.contains("/large"));
    shell(
        """
        rm $database/large*
        fstrim $database
        cp -r /etc/postgresql "$scratch"
        RESTIC_PASSWORD=secret lumeo backup init offsite /srv/disk/repository
        lumeo backup create tank:vol0 offsite
        lumeo policy set often --backup offsite
        await '[ $(ls /srv/disk/repository/snapshots | wc -l) -gt 1 ]'
        """);
  }

  private void recoverOnANewMachine() {
    shell("tar -C /srv/disk -cf \"$scratch/repository.tar\" repository; sync");
    guest.cutPower();
    installDebian();
    checksums
        .keySet()
        .removeIf(file -> !file.startsWith(DATABASE) || file.endsWith("/before-removal"));
    var output =
        shell(
            """
            dpkg --install "$scratch"/*.deb
            tar -C /mnt --no-same-owner -xf "$scratch/repository.tar"
            RESTIC_PASSWORD=secret lumeo backup restore /mnt/repository --all /var/lib/lumeo/pool --yes 2>&1
            systemctl enable lumeo-server && systemctl restart lumeo-server
            mount --all --types lumeo
            cp -a "$scratch/postgresql" /etc/ && chown -R postgres /etc/postgresql
            pg_ctlcluster 15 main start
            """);

    assertThat(output)
        .contains("/usr/bin/tee", "policies: often", "growth: db", "mount --all --types lumeo");
    verify();
  }

  private void remove() {
    write(DATABASE + "/before-removal", "1M");
    assertThat(shell("fails dpkg --remove lumeo")).contains(DATABASE);
    verify();

    shell(
        """
        systemctl stop postgresql@15-main
        await 'umount $database'
        umount /srv/other /srv/by-hand
        lumeo service uninstall /srv/disk/my-pool
        dpkg --purge lumeo
        fails pgrep -a 'java|qemu'
        test -s /var/lib/lumeo/pool/pool.meta
        """);
  }

  /// Turns periodic writeback off, so that an unsynced file stays in memory. The guest needs all of
  /// its one processor, because its schedules and timeouts run in real time.
  private void boot(List<Path> attached) {
    guest = UserModeLinuxGuest.bootSystemdWithPriority(attached);
    shell("sysctl vm.dirty_writeback_centisecs=0");
  }

  /// Commits a few rows per second, and records each one on the host after its commit.
  private void startTransactions() {
    shell(
        """
        touch "$scratch/committed"
        printf '%s\\n' 'insert into ledger default values returning * \\watch 0.3' |
          runuser -u postgres -- psql -qAt >>"$scratch/committed" &
        """);
    awaitTransaction();
  }

  private void awaitTransaction() {
    shell(
        """
        export rows=$(wc -l <"$scratch/committed")
        await '[ $(wc -l <"$scratch/committed") -gt $((rows + 2)) ]'
        """);
  }

  private void write(String file, String size) {
    shell("head -c %s /dev/urandom >%s".formatted(size, file));
    checksums.put(file, checksum(file));
  }

  private String checksum(String file) {
    return shell("cksum <" + file);
  }

  /// Reads the files from the volumes, past the page cache, and the rows from the database.
  private void verify() {
    shell("await pg_isready");
    checksums.forEach((file, expected) ->
        assertThat(shell("dd if=%s bs=4M iflag=direct | cksum".formatted(file)))
            .as(file)
            .isEqualTo(expected));
    var committed = shell("grep . \"$scratch/committed\"").lines().toList();
    assertThat(shell("sql 'table ledger'").lines()).containsAll(committed);
  }

  private String mainProcess(String unit) {
    return shell("systemctl show --value --property=MainPID " + unit);
  }

  private String shell(String script) {
    var result = guest.shell(prelude() + script, TestTimeouts.HANG.multipliedBy(3));
    if (result.exit() != 0) {
      var journal = guest.shell("journalctl --boot --lines=80 --no-hostname").stdout();
      throw new AssertionError(
          String.join("\n", script, result.stdout(), result.stderr(), journal));
    }
    return result.stdout().strip();
  }

  private String prelude() {
    return "export scratch='/host%s' database=%s %s='%s'\n%s"
        .formatted(scratch, DATABASE, Launcher.OPTIONS_VARIABLE, Launcher.IN_GUEST, FUNCTIONS);
  }

  private static ExternalTool script(String path) {
    return ExternalTool.of(List.of(ROOT.resolve(path).toString()))
        .with("JAVA_HOME", System.getProperty("java.home"))
        .within(TestTimeouts.LONG_JOB);
  }
}
