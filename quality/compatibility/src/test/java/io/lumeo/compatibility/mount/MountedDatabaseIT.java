package io.lumeo.compatibility.mount;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.compatibility.ScriptLauncher;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// PostgreSQL on a mounted volume whose server is killed under load. Needs root.
@Tag("host")
@Tag("thin")
@Tag("server")
class MountedDatabaseIT {
  /// After each snapshot, every write needs a new mapping. The database writes its pages back at
  /// once and never syncs them, so a kill finds completed writes that are not committed.
  private static final String SCENARIO =
      """
      mount -t tmpfs none /run
      export PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1):$PATH PGDATA=/run/v/db PGHOST=/run/v/db
      pg() { env -C / setpriv --reuid=postgres --regid=postgres --clear-groups "$@"; }
      await() { until eval "$1"; do sleep 0.1; done; }
      up() { rm -f pool/server.json; lumeo up pool --nbd unix --rest 0 >>up.log 2>&1 & server=$!; await 'test -e pool/server.json'; }
      rows() { pg psql -Atc 'select count(*) from pgbench_history'; }
      progress() { goal=$(($(rows) + 300)); await '[ "$(rows)" -gt $goal ] || ! kill -0 $load'; }
      start() { pg pg_ctl -w -l $PGDATA/log start -o "-c listen_addresses= -k $PGHOST -c shared_buffers=1MB -c fsync=off"; }
      up
      lumeo volume mount vol0 /run/v --fs ext4
      install -d -o postgres $PGDATA
      pg initdb --no-sync --data-checksums --locale=C
      start
      pg pgbench -iq -s 2
      accounts=$PGDATA/$(pg psql -Atc "select pg_relation_filepath('pgbench_accounts')")
      pg pgbench -n -c 2 -R 300 -T 600 & load=$!

      for round in 1 2 3; do
        lumeo snapshot create vol0 s$round
        progress
        dd if=$accounts of=/dev/null bs=32M iflag=direct  # writes the file back without a flush
        kill -KILL $server
        up
      done

      kill -0 $load
      pg pg_ctl -w stop
      lumeo volume umount vol0
      lumeo volume mount vol0 /run/v
      pg pg_checksums --check
      start
      pg psql -Atc "select 'difference ' || (select sum(abalance) from pgbench_accounts) - sum(delta) from pgbench_history"
      pg pg_ctl -w stop
      lumeo volume umount vol0
      cat up.log
      """;

  @Test
  void noTransactionIsLostWhenTheServerIsKilledAfterSnapshots(@TempDir Path scratch) {
    var result =
        ExternalTool.of(PrivateMountNamespace.with("--pid", "--mount-proc", "--kill-child"))
            .with("PATH", ScriptLauncher.searchPath(scratch) + ":" + System.getenv("PATH"))
            .with("LUMEO_DIR", scratch.resolve("pool").toString())
            .within(TestTimeouts.HANG)
            .run("env", "-C", scratch, "sh", "-ec", SCENARIO);

    assertThat(result.expectSuccess().stdout())
        .contains("difference 0\n")
        .doesNotContain("cannot replay");
  }
}
