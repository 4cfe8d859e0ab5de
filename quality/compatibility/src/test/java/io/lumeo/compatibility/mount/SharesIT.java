package io.lumeo.compatibility.mount;

import io.lumeo.compatibility.DocPageRunner;
import io.lumeo.compatibility.ExecutableDocPage;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.PrivateSamba;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// SMB shares, with a Samba server in the test's own namespaces. [SharesInGuestIT] has what needs
/// NFS or autofs in the kernel. Needs root.
@Tag("host")
@Tag("service")
@Tag("docs")
public class SharesIT {
  public static final String PAGE = "docs/how-to/shares.md";

  private static final String SET_UP =
      PrivateSamba.START
          + PrivateSamba.addUser("alice")
          + PrivateSamba.addUser("bob")
          + """
          smb() { smbclient "//127.0.0.1/$2" -U "$1%secret" -c "$3"; }
          says() { text=$1; shift; "$@" >said 2>&1 || true; cat said >&2; grep -q -e "$text" said; }
          await() { until eval "$1"; do sleep 0.2; done; }
          """
          + "launcher='%s'\n".formatted(Launcher.path());

  /// Continues the page, which leaves `office` mounted at /srv/docs and shared with all users.
  private static final String ACCESS =
      """
      set -x
      says ACCESS_DENIED smbclient //127.0.0.1/office -N -c ls
      says ACCESS_DENIED smb bob office 'put report.txt other.txt' # by the directory's mode
      chmod 777 /srv/docs
      lumeo volume set office share-smb=@bob:ro
      says ACCESS_DENIED smb alice office ls
      says ACCESS_DENIED smb bob office 'put report.txt other.txt'
      says 'first draft' smb bob office 'get report.txt -'

      # A failed unmount keeps the share.
      (cd /srv/docs && ! lumeo volume umount "$OLDPWD/demo:office")
      says 'first draft' smb bob office 'get report.txt -'

      # A clone is not shared, and cannot take over a share of the administrator.
      lumeo volume clone office@monday public
      lumeo volume mount public /srv/clone
      says 'already has a share' lumeo volume set public share-smb=on
      says "SMB share of 'public' does not work" lumeo doctor
      says NO_SUCH_FILE smb alice public 'ls report.txt'

      lumeo volume umount public

      # The daemon notices a plain umount.
      grep -q 10.0.0.0/24 /etc/exports.d/lumeo-*.exports
      await 'umount /srv/docs'
      says NT_STATUS smb bob office ls
      await '! grep office /run/lumeo-shares/smb.conf && ! ls /etc/exports.d/lumeo-*'

      # As at a boot: no daemon runs, nothing is recorded, and fstab's helper mounts the volume.
      pkill -KILL -f 'Main helper' || true
      rm -r /run/lumeo-shares
      mount.lumeo "$PWD/demo:office" /srv/docs -o rw
      await 'smb bob office "get report.txt -" | grep "first draft"'
      await 'umount /srv/docs'

      # As in the package, a server without root mounts and shares through the helper.
      install -d -o bob /srv/pool
      lumeo helper --socket /run/helper --user bob >helper.log &
      setpriv --reuid bob --regid bob --clear-groups --inh-caps +dac_read_search --ambient-caps +dac_read_search \\
        env -C /srv/pool HOME=/srv/pool LUMEO_SUPERVISED=1 "$launcher" up /srv/pool --nbd unix --rest 0 --volume-size 64M >bob.log &
      await 'test -e /srv/pool/server.json'
      api() {
        curl -sS --fail-with-body -X "$1" -H "Authorization: Bearer $(cat /srv/pool/token)" --json "${3:-}" \\
          "http://127.0.0.1:$(jq .restPort /srv/pool/server.json)/api/v1/systems/_own/volumes/vol0$2"
      }
      await 'api POST /mount "{\\"fileSystem\\": \\"ext4\\"}"'
      api PATCH '' '{"properties": {"share-smb": "alice"}}'
      await 'api GET /shares | jq -e ".shares[0].problem == null"'
      says lost+found smb alice vol0 ls
      api POST /unmount
      says BAD_NETWORK_NAME smb alice vol0 ls
      [ -z "$(ls /mnt/lumeo/vol0)" ]
      """;

  /// The fence comes from a process that cannot see the mount, as on another host. The hosts share
  /// one kernel, so the second gateway is used after the first has given up its device. A gateway's
  /// directory has no credentials, so the daemon reads the configured cluster.
  private static final String FAILOVER =
      """
      set -x
      export LUMEO_DIR=$PWD/cluster
      lumeo cluster up cluster &
      await 'lumeo volume set vol0 share-smb=alice'
      mkdir -p /etc/lumeo
      printf 'hosts:\\n  - {name: fs, kind: lumeofs, credentials: %s}\\n' "$LUMEO_DIR/admin" >/etc/lumeo/lumeo.yaml
      lumeo volume mount vol0 /srv/docs --fs ext4 --dir cluster/gateway-1
      chown alice /srv/docs
      echo kept >note
      await 'smb alice vol0 "put note"'
      sync -f /srv/docs

      unshare --mount sh -ec 'umount --lazy /srv/docs /run; mount -t tmpfs none /run; lumeo volume umount vol0 --force --yes'
      if dd if=/dev/zero of=/srv/docs/late bs=4k count=1 conv=fsync; then exit 1; fi
      await '! grep vol0 /run/lumeo-shares/smb.conf'
      says BAD_NETWORK_NAME smb alice vol0 ls
      lumeo volume umount /srv/docs --force --yes

      lumeo volume mount vol0 /srv/docs --dir cluster/gateway-2
      await 'smb alice vol0 "get note -" | grep kept'
      lumeo volume umount /srv/docs
      """;

  @TempDir private Path scratch;

  @Test
  void pageWorksAndOnlyNamedUsersReachOnlyTheVolume() throws IOException, InterruptedException {
    var page = ExecutableDocPage.read(RepositoryPaths.path(Path.of(PAGE)));
    var steps = new ArrayList<>(page.steps());
    steps.add(new ExecutableDocPage.Step(0, ACCESS, List.of()));

    new DocPageRunner(scratch).run(new ExecutableDocPage(page.file(), steps), SET_UP);
  }

  @Test
  @Nightly
  void clusterShareMovesToAnotherHostAndTheOldOneIsFenced()
      throws IOException, InterruptedException {
    var steps = List.of(new ExecutableDocPage.Step(0, FAILOVER, List.of()));

    new DocPageRunner(scratch)
        .run(
            new ExecutableDocPage(RepositoryPaths.path(Path.of(PAGE)), steps),
            SET_UP + PrivateSamba.INCLUDE);
  }
}
