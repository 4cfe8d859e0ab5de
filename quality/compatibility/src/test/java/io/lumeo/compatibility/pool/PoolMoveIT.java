package io.lumeo.compatibility.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Mounts, fstab, libvirt domains and policies follow a pool that moves, and a volume that is
/// renamed. The machine's `/etc` is covered by an overlay.
@Tag("host")
@Tag("service")
@Tag("server")
@Tag("filesystem")
class PoolMoveIT {
  private static final String SCRIPT =
      """
      cd "$1"; here=$PWD
      for d in /etc /usr/sbin; do
        mkdir -p upper$d work$d
        mount -t overlay -o "lowerdir=$d,upperdir=upper$d,workdir=work$d" none $d
      done
      rm -f /sbin/mount.lumeo
      mkdir old new
      mount -t tmpfs -o size=1G,mode=755 none old
      mount -t tmpfs -o size=96M,mode=755 none new

      echo "<host transport='unix' socket='$here/old/pool/nbd.sock'/>" >domain.xml
      cat >/usr/sbin/virsh <<'END'
      #!/bin/sh
      case $1 in list) echo guest ;; dumpxml) cat domain.xml ;; define) cp "$2" domain.xml ;; *) echo shut off ;; esac
      END
      chmod +x /usr/sbin/virsh; PATH=/usr/sbin:$PATH

      echo "state: $here/state
      audit: {file: $here/state/audit.jsonl}
      metrics: {port: 0}
      hosts: [{name: tank, kind: pool, directory: $here/old/pool}]
      server: {listen: '127.0.0.1:0', pool: {directory: $here/old/pool}}
      policies: [{id: p, volumes: [{name: v}], schedule: '@weekly'}]" >lumeo.yaml
      export LUMEO_CONFIG=$here/lumeo.yaml
      serve() { "$0" serve >&2 & server=$!; until [ -e $1/pool/server.json ]; do kill -0 $server; sleep 0.1; done; }
      "$0" pool create --data-size 800M --dir old/pool
      serve old
      trap 'set +e; "$0" volume umount "$here/snapshot"; "$0" volume umount "$here/mnt"; kill $server; wait' EXIT
      "$0" volume create tank:v 32M
      "$0" volume mount ./old/pool:v mnt --fs ext4 --persistent
      echo before >mnt/note
      "$0" snapshot create tank:v@s
      "$0" snapshot mount tank:v@s snapshot

      "$0" pool move new/pool --dir old/pool
      umount old
      kill $server; wait; serve new
      echo after >>mnt/note
      grep before snapshot/note

      "$0" volume umount tank:v
      "$0" volume rename tank:v w
      mount "$here/mnt"
      cat mnt/note /etc/fstab domain.xml lumeo.yaml >result
      """;

  @TempDir Path scratch;

  @Test
  void nothingNeedsTheOldDiskOrTheOldName() {
    ExternalTool.of(PrivateMountNamespace.keeping(scratch))
        .with(Launcher.OPTIONS_VARIABLE, Launcher.SHORT_LIVED)
        .within(TestTimeouts.LONG_JOB)
        .run("sh", "-exc", SCRIPT, Launcher.path(), scratch)
        .expectSuccess();

    assertThat(scratch.resolve("result"))
        .content()
        .startsWith("before\nafter\n")
        .contains("new/pool:w ", "new/pool/nbd.sock", "{name: w}")
        .doesNotContain("old/pool", "old-pool");
  }
}
