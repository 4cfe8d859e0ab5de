package io.lumeo.compatibility.mount;

import io.lumeo.compatibility.ScriptLauncher;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.PrivateSamba;
import io.lumeo.testing.rig.UserModeLinuxGuest;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// NFS shares, snapshot directories and Previous Versions, with the servers and clients of a real
/// kernel.
@Tag("host")
@Tag("service")
class SharesInGuestIT {
  private static final String SET_UP =
      """
      mkdir -p /dev/shm /mnt/bin /mnt/nfs /mnt/smb
      cd /mnt
      ln -s '%s' bin/lumeo
      export LUMEO_SUPERVISED=1 PATH=/mnt/bin:$PATH LUMEO_DIR=/mnt/pool LUMEO_JAVA_OPTIONS='%s' JAVA_HOME='%s'
      await() { until eval "$1"; do sleep 0.5; done; }
      says() { text=$1; shift; "$@" >said 2>&1 || true; cat said >&2; grep -q -e "$text" said; }
      as() { user=$1; shift; setpriv --reuid "$user" --regid "$user" --clear-groups "$@"; }
      work() {
        as alice env -C "$1" HOME=/nonexistent sh -ec "
          git init -q $2; cd $2; git config user.name a; git config user.email a@example.com
          seq 1000 >file; git add file; git commit -qm one; git gc -q; git fsck
          sqlite3 db 'create table t(n); insert into t select value from generate_series(1, 1000)'
          sqlite3 db 'pragma integrity_check; select sum(n) from t' | xargs | grep -x 'ok 500500'"
      }
      """;

  private static final String SCENARIO =
      """
      set -x
      mount -t nfsd nfsd /proc/fs/nfsd
      mkdir -p /var/lib/nfs/v4recovery; touch /var/lib/nfs/etab
      rpc.mountd --no-nfs-version 3
      rpc.nfsd --no-nfs-version 3 --grace-time 10 --lease-time 10 2
      exportfs -i -o ro,fsid=0,no_subtree_check 127.0.0.1:/srv # the root of the guest cannot be exported

      lumeo up pool --nbd unix --rest 0 --data-size 1G --volume-size 64M >up.log 2>&1 &
      await 'test -e pool/server.json'
      docs='/srv/my docs'
      lumeo volume mount vol0 "$docs" --fs ext4
      chown alice "$docs"
      as alice sh -c 'cd "$0"; echo old >note; umask 077; echo secret >private' "$docs"
      lumeo snapshot create vol0 monday
      echo new >"$docs/note"
      lumeo volume set vol0 share-smb=on share-nfs=127.0.0.1,::1/128:ro 2>warnings
      if grep -v "linked /sbin/mount.lumeo" warnings; then exit 1; fi

      # Listing mounts nothing, and a user sees what the permissions allow.
      ls -l "$docs.snapshots" | grep monday@GMT-
      [ "$(ls /run/lumeo-attachments/*.json | wc -l)" = 1 ]
      monday=$(echo "$docs".snapshots/monday@*)
      says '^old' as bob cat "$monday/note"
      says denied as bob cat "$monday/private"
      says Read-only touch "$monday/other"
      version=@${monday##*@}
      says "$version" smbclient //127.0.0.1/vol0 -U bob%secret -c 'allinfo note'
      says '^old' smbclient //127.0.0.1/vol0 -U bob%secret -c "get $version/note -"
      says ACCESS_DENIED smbclient //127.0.0.1/vol0 -U bob%secret -c "get $version/private -"

      mount -t nfs4 "127.0.0.1:/my docs" nfs
      says denied touch nfs/of-root
      work nfs over-nfs
      mount -i -t cifs -o nobrl,ip=127.0.0.1,username=alice,password=secret,uid=$(id -u alice) //127.0.0.1/vol0 smb
      work smb over-smb

      # The clients of both servers hold files, and yet the volume can be rolled back.
      exec 3<nfs/note 4<smb/note
      await 'lumeo volume umount vol0'
      exportfs | tee exported; grep -q /srv exported; [ "$(grep -c docs exported)" = 0 ]
      [ ! -e "$docs.snapshots" ]
      lumeo snapshot rollback vol0@monday --yes
      lumeo volume mount vol0 "$docs"
      exec 3<&- 4<&-
      await 'grep -x old nfs/note'

      # The signal stands for the end of the idle minute.
      says '^old' cat "$monday/note"
      await 'kill -USR1 $(cat /run/lumeo-shares/*.pid); [ "$(ls /run/lumeo-attachments/*.json | wc -l)" = 1 ]'
      lumeo snapshot delete vol0@monday --yes
      await '! ls "$docs.snapshots" | grep monday@'
      """;

  @Test
  void kernelClientsWorkOnSharesAndSnapshotsAreMountedOnDemand() {
    try (var guest = UserModeLinuxGuest.boot(List.of(), 1536)) {
      guest.loadModules(
          "overlay",
          "autofs4",
          "nfsd",
          "nfsv4",
          "cifs",
          "nls_utf8",
          "ccm",
          "gcm",
          "ctr",
          "ecb",
          "sha512");
      guest
          .shell(
              PrivateSamba.START
                  + PrivateSamba.INCLUDE
                  + PrivateSamba.addUser("alice")
                  + PrivateSamba.addUser("bob")
                  + SET_UP.formatted(
                      ScriptLauncher.target(), Launcher.IN_GUEST, System.getProperty("java.home"))
                  + SCENARIO,
              Duration.ofMinutes(15))
          .expectSuccess();
    }
  }
}
