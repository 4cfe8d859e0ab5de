package io.lumeo.testing.rig;

/// A Samba server for a shell script that runs as root in mount, network and PID namespaces of its
/// own, or in a [UserModeLinuxGuest]. The script gets its own `/etc`, `/run` and `/srv`, and the
/// server ends with the namespaces.
///
/// ```
/// new DocPageRunner(scratch).run(page, PrivateSamba.START + PrivateSamba.addUser("alice"));
/// ```
public final class PrivateSamba {
  /// The password of the users of [#addUser].
  public static final String PASSWORD = "secret";

  /// Starts smbd on port 445 of the loopback interface, with a share `public` of the
  /// administrator's. As in Debian, an unknown user is a guest. `smb.conf` does not include Lumeo's
  /// shares; see [#INCLUDE].
  public static final String START =
      """
      busybox ifconfig lo up
      mount -t tmpfs -o mode=755 none /run
      for directory in /etc /usr/sbin; do
        mkdir -p /run/upper$directory /run/work$directory
        mount -t overlay -o lowerdir=$directory,upperdir=/run/upper$directory,workdir=/run/work$directory none $directory
      done
      for directory in /srv /var/lib/samba /var/cache/samba /var/log /var/lib/nfs; do
        mount -t tmpfs -o mode=755 none $directory
      done
      rm -f /usr/sbin/mount.lumeo
      mkdir -p /var/lib/samba/private /var/log/samba /run/samba /srv/public
      echo 'devices { global_filter = [ "r|.*|" ] }' >/etc/lvm/lvm.conf
      cat >/etc/samba/smb.conf <<'END'
      [global]
      netbios name = server
      interfaces = 127.0.0.1
      bind interfaces only = yes
      smb ports = 445
      map to guest = bad user
      load printers = no
      disable spoolss = yes
      [public]
      path = /srv/public
      guest ok = yes
      END
      (smbd --foreground </dev/null >/var/log/smbd.out 2>&1 &)
      until smbclient //127.0.0.1/public -N -c quit >/dev/null 2>&1; do sleep 0.1; done
      """;

  /// Makes Samba read Lumeo's shares.
  public static final String INCLUDE =
      "echo 'include = /run/lumeo-shares/smb.conf' >>/etc/samba/smb.conf\n";

  private PrivateSamba() {}

  /// Returns the commands that create a user, with a group of that name and the [#PASSWORD].
  public static String addUser(String name) {
    return """
    useradd --no-create-home --no-log-init --user-group %1$s
    printf '%2$s\\n%2$s\\n' | smbpasswd -s -a %1$s >/dev/null
    """
        .formatted(name, PASSWORD);
  }
}
