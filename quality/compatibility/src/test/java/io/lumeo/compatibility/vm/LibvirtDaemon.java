package io.lumeo.compatibility.vm;

import static org.awaitility.Awaitility.await;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.FetchedTools;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.UUID;

/// A private libvirt daemon whose QEMU runs as [#QEMU_USER], in software emulation. Needs root.
///
/// It has its own mount, process and host name namespaces, so several can run as different
/// hypervisors, and closing one kills its guests. It shares the network and all directories except
/// `/run` and `/var` with this machine.
public final class LibvirtDaemon implements AutoCloseable {
  /// The name that QEMU's user has on this machine.
  public static final String QEMU_USER = "nobody";

  /// The name that QEMU's group has on this machine.
  public static final String QEMU_GROUP = "nogroup";

  /// libvirt does not start without the account that it was built for.
  private static final String START =
      """
      set -e
      directory=$0 usr=$1 initramfs=$2
      hostname "$3"
      cd /
      mount -t tmpfs -o mode=755 none /run
      mkdir /run/guest /run/usr
      mount --bind "$usr" /run/usr
      cp "$initramfs" /run/guest/initramfs
      cp "${initramfs%/*}/vmlinuz" /run/guest
      (cat /etc/passwd; echo libvirt-qemu:x:65534:65534::/:/bin/false) >/run/passwd
      (cat /etc/group; echo libvirt-qemu:x:65534:) >/run/group
      (cat /etc/hosts; echo 127.0.0.1 "$3") >/run/hosts
      for file in passwd group hosts; do mount --bind /run/$file /etc/$file; done
      mount --bind "$directory/etc" /etc/libvirt
      mount -t tmpfs -o mode=755 none /var
      mount --bind /run/usr /usr
      /usr/sbin/libvirtd &
      wait
      """;

  private static final String QEMU_SETTINGS =
      """
      user = "+65534"
      group = "+65534"
      security_driver = "none"
      stdio_handler = "file"
      remember_owner = 0
      namespaces = []
      cgroup_controllers = []
      nbd_tls_x509_cert_dir = "/etc/libvirt/nbd"
      """;

  /// The release of libvirt and QEMU.
  public enum Release {
    /// libvirt 9.0 on Debian 12, which ignores a disk's `reconnect` element. Only nightly tests
    /// have it.
    INSTALLED,
    /// libvirt 11 and QEMU 10, fetched on first use.
    DEBIAN_13
  }

  private final Path directory;
  private final ExternalTool.Background process;

  private LibvirtDaemon(Path directory, ExternalTool.Background process) {
    this.directory = directory;
    this.process = process;
  }

  /// Starts Debian 13's libvirt.
  ///
  /// @param directory the directory to create; its path must be short enough for sockets
  public static LibvirtDaemon start(Path directory) throws IOException {
    return start(directory, Release.DEBIAN_13);
  }

  /// Starts the given release, and waits until it answers.
  public static LibvirtDaemon start(Path directory, Release release) throws IOException {
    var initramfs = FetchedTools.path("vm");
    var usr =
        release == Release.INSTALLED ? Path.of("/usr") : initramfs.resolve("../../usr").normalize();
    var id = UUID.randomUUID();
    var etc = Files.createDirectories(directory.resolve("etc"));
    Files.createDirectories(etc.resolve("nbd"));
    Files.writeString(etc.resolve("qemu.conf"), QEMU_SETTINGS);
    Files.writeString(
        etc.resolve("libvirtd.conf"),
        """
        unix_sock_dir = "%s"
        auth_unix_rw = "none"
        host_uuid = "%s"
        """
            .formatted(directory, id));
    var process =
        ExternalTool.of(
                PrivateMountNamespace.with("--uts", "--pid", "--kill-child", "--mount-proc"))
            .start("sh", "-c", START, directory, usr, initramfs, "host-" + id);
    var daemon = new LibvirtDaemon(directory, process);
    try {
      process.await(() -> Files.exists(directory.resolve("libvirt-sock")));
      daemon.virsh("version").expectSuccess();
      return daemon;
    } catch (AssertionError e) {
      daemon.close();
      throw e;
    }
  }

  /// Lets QEMU's user reach the sockets below a test's directory, which JUnit creates private.
  public static void allowTraversal(Path directory) throws IOException {
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx--x--x"));
  }

  /// The directory with the credentials for NBD over TLS.
  public Path nbdCredentials() {
    return directory.resolve("etc/nbd");
  }

  /// The connection URI, for `virsh --connect`.
  public String uri() {
    return "qemu+unix:///system?socket=" + directory.resolve("libvirt-sock");
  }

  public ExternalTool.Result virsh(Object... arguments) {
    var virsh = ExternalTool.find("virsh").toString();
    return ExternalTool.of(List.of(virsh, "--quiet", "--connect", uri())).run(arguments);
  }

  /// Boots a transient guest, and waits until its guest agent answers.
  ///
  /// @param disks `disk` elements; the guest sees them as `/dev/vda`, `/dev/vdb` and so on
  public VirtualMachine boot(String name, String... disks) throws IOException {
    create(name, disks).expectSuccess();
    var guest = new VirtualMachine(this, name);
    guest.awaitAgent();
    return guest;
  }

  /// Starts a transient guest without waiting for it, and returns the result of `virsh create`.
  public ExternalTool.Result create(String name, String... disks) throws IOException {
    var file = directory.resolve(name + ".xml");
    return virsh("create", Files.writeString(file, VirtualMachine.definition(name, disks)));
  }

  /// Kills the daemon and its guests, and waits until they are gone.
  @Override
  public void close() {
    var processes =
        ProcessHandle.of(process.pid()).stream().flatMap(ProcessHandle::children).toList();
    // The namespace's first process takes all others with it, and `unshare` then reaps it.
    processes.forEach(ProcessHandle::destroyForcibly);
    await().until(() -> processes.stream().noneMatch(ProcessHandle::isAlive));
    process.close();
  }
}
