package io.lumeo.compatibility.mount;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The daemon on a machine without systemd, which is a set of namespaces here. Needs root.
@Tag("host")
@Tag("service")
class HostDaemonIT {
  private static final String SCENARIO =
      """
      mount -t tmpfs none /run
      daemons() { pgrep -f 'Mai[n] helper'; }
      await() { until eval "$1"; do sleep 0.2; done; }

      # The launcher of the first daemon hangs, and no command or server starts another.
      cat >hook <<'SCRIPT'
      if grep -q on-demand /proc/$$/cmdline; then
        echo $$ >>/run/starts
        until [ -e /run/continue ]; do sleep 0.2; done
      fi
      SCRIPT
      export BASH_ENV=$PWD/hook
      lumeo up pool --nbd unix --rest 0 --volume-size 64M >up.log 2>&1 &
      await 'test -e pool/server.json'
      lumeo volume create second 64M
      lumeo volume mount vol0 one --fs ext4
      lumeo volume mount second two --fs ext4
      await 'test -s /run/starts'
      [ "$(wc -l </run/starts)" = 1 ]
      touch /run/continue
      await '[ "$(daemons | wc -l)" = 1 ] && ls /run/lumeo-host/*.sock'

      # I/O needs no daemon, and the next command starts one that catches up.
      kill -KILL "$(daemons)"
      dd if=/dev/urandom of=one/f bs=1M count=4 conv=fsync
      umount two
      lumeo volume list
      await '[ "$(ls /run/lumeo-attachments | wc -l)" = 2 ]'
      lumeo volume delete second --yes

      lumeo helper --socket /run/helper & helper=$!
      await '[ "$(daemons)" = $helper ]'
      kill $helper; wait $helper
      umount one
      await '[ -z "$(ls /run/lumeo-attachments)$(daemons)" ]'
      cat /run/lumeo-host/*.log
      """;

  @Test
  void oneDaemonServesAllMountsAndCanBeKilledOrReplaced(@TempDir Path scratch) {
    var result =
        ExternalTool.of(PrivateMountNamespace.with("--pid", "--mount-proc", "--kill-child"))
            .with("PATH", Path.of(Launcher.path()).getParent() + ":" + System.getenv("PATH"))
            .with("LUMEO_DIR", scratch.resolve("pool").toString())
            .within(Duration.ofMinutes(5))
            .run("env", "-C", scratch, "sh", "-exc", SCENARIO);

    assertThat(result.expectSuccess().stdout()).doesNotContain("cannot");
  }
}
