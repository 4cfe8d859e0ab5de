package io.lumeo.compatibility.mount;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.compatibility.ScriptLauncher;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// PostgreSQL on a mounted volume, while another program fills the pool's disk. Needs root.
@Tag("host")
@Tag("thin")
@Tag("server")
class DatabaseOnFullDiskIT {
  /// The disk fills twice, and the second time the server is stopped while writes wait. A snapshot
  /// of a Btrfs makes even the pool's metadata need space.
  private static final String SCENARIO =
      """
      mount -t tmpfs none /run
      export PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1):$PATH PGDATA=/run/v/db PGHOST=/run/v/db
      trap 'tail -n 30 /run/lumeo-attachments/*/bridge.log up.log load.log doctor.log >&2 || true' EXIT
      pg() { env -C / setpriv --reuid=postgres --regid=postgres --clear-groups "$@"; }
      await() { until eval "$1"; do sleep 0.1; done; }
      up() { lumeo up disk/pool --nbd unix --rest 0 "$@" >>up.log 2>&1 & server=$!; await 'test -e disk/pool/server.json'; }
      rows() { pg psql -Atc 'select count(*) from pgbench_history'; }
      progress() { goal=$(($(rows) + 50)); await '[ "$(rows)" -gt $goal ] || ! kill -0 $load'; }
      paused() { grep 'mode changed' up.log | tail -n 1 | grep -q 'to out-of-data-space'; }
      fill() {
        lumeo snapshot create vol0 $1
        if [ $DISK = btrfs ]; then btrfs subvolume snapshot -r disk disk/$1; fi
        fallocate -l $(($(df -B1 --output=avail disk | tail -n 1) - 20000000)) disk/filler
        await 'cat /dev/zero >>disk/filler 2>/dev/null; paused'
      }
      release() { rm disk/filler; sync -f disk; }

      truncate -s 1G /run/image
      mkfs.$DISK -q /run/image
      mkdir disk
      mount -o loop /run/image disk
      up --volume-size 1G
      lumeo volume mount vol0 /run/v --fs $VOLUME
      install -d -o postgres $PGDATA
      pg initdb --no-sync --data-checksums --locale=C
      pg pg_ctl -w -l $PGDATA/log start -o "-c listen_addresses= -k $PGHOST -c shared_buffers=1MB"
      pg pgbench -iq
      sync -f /run/v
      # A mapped file could not be changed on a full Btrfs.
      test -e disk/pool/state/state.db
      [ $DISK != btrfs ] || test "$(grep -c 'rw-s.*/disk/' /proc/$server/maps)" = 0
      pg pgbench -n -c 2 -R 200 -T 600 >load.log 2>&1 & load=$!

      fill first
      await 'cat /dev/zero >>disk/filler 2>/dev/null; lumeo doctor >doctor.log; grep "pool.data is full" doctor.log'
      cat doctor.log
      release
      progress
      await '! paused'

      fill second
      kill $server
      wait $server || [ $DISK = btrfs ]  # where the last commit has no space
      release
      up
      progress

      kill -0 $load
      pg psql -Atc "select 'difference ' || (select sum(abalance) from pgbench_accounts) - sum(delta) from pgbench_history"
      pg pg_ctl -w stop
      lumeo volume umount vol0
      lumeo volume mount vol0 /run/v
      pg pg_checksums --check
      lumeo volume umount vol0
      kill $server
      wait $server
      lumeo pool check
      # A command that only reads can undo the transaction of a killed writer.
      python3 -c 'import os, sqlite3; db = sqlite3.connect("disk/pool/state/state.db"); db.executescript(
        "pragma cache_size = 1; begin; create table t as select randomblob(1e6)"); os._exit(0)'
      [ $DISK != btrfs ] || test -s disk/pool/state/state.db-journal
      lumeo audit list | grep snapshot

      # The cache of a repository's index is a database too. Byte 18 is 2 with a write-ahead log.
      export LUMEO_CACHE_DIR=$PWD/disk/cache RESTIC_PASSWORD=example
      lumeo volume create small 1M
      lumeo backup init /run/repository
      lumeo backup create small /run/repository
      test $(od -An -j18 -N1 -tu1 $(find disk/cache -name '*.db')) = $([ $DISK = btrfs ] && echo 1 || echo 2)
      cat up.log
      """;

  @ParameterizedTest
  @CsvSource({"ext4, xfs", "xfs, ext4", "btrfs, ext4"})
  void transactionsPauseAndResume(String disk, String volume, @TempDir Path scratch) {
    var result =
        ExternalTool.of(PrivateMountNamespace.with("--pid", "--mount-proc", "--kill-child"))
            .with("PATH", ScriptLauncher.searchPath(scratch) + ":" + System.getenv("PATH"))
            .with("LUMEO_DIR", scratch.resolve("disk/pool").toString())
            .with("DISK", disk)
            .with("VOLUME", volume)
            .within(TestTimeouts.HANG)
            .run("env", "-C", scratch, "sh", "-ec", SCENARIO);

    assertThat(result.expectSuccess().stdout())
        .contains("difference 0\n", "Free or add space on the disk")
        .doesNotContain("cannot replay", "request on export", "pool extend");
  }
}
