package io.lumeo.testing.rig;

import io.lumeo.common.DurableFiles;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// Machines for a test: each a network namespace on one bridge, with an ext4 disk of its own that
/// can fill up and lose power. Links and disks can be slowed down. The machines and their processes
/// are removed even if this JVM is killed. Needs root. Not thread-safe.
public final class NamespaceMachines implements AutoCloseable {
  private static final ExternalTool IP = ExternalTool.named("ip");

  /// An unused address. Packets sent to it are dropped silently, as by a broken switch.
  private static final String NOBODYS_MAC = "02:00:00:00:00:01";

  private static final ExternalTool TC = ExternalTool.named("tc");
  private static final Path LIMIT_DISK = RepositoryPaths.path(Path.of("quality/rig/limit-disk"));

  private final CleanupProcess cleanup;
  private final Path dir;
  private final int subnet;
  private final List<Machine> machines = new ArrayList<>();

  /// Uses the first free subnet in the range reserved for testing (RFC 2544).
  public NamespaceMachines(Path dir) {
    this.dir = dir;
    this.subnet =
        IntStream.range(1, 255)
            .filter(number ->
                IP.run("link", "add", "name", bridge(number), "type", "bridge").exit() == 0)
            .findFirst()
            .orElseThrow(() -> new AssertionError("no bridge can be made; this test needs root"));
    cleanup = new CleanupProcess();
    cleanup.add("ip link delete $1", bridge(subnet));
    HostNetworkLock.exclusively(this::raiseBridge);
  }

  private void raiseBridge() {
    ip("address add %s/24 dev %s", address(254), bridge(subnet));
    // Otherwise the bridge takes a port's address, which changes as machines are added.
    ip("link set %s address 02:00:00:00:%02x:fe up", bridge(subnet), subnet);
  }

  /// Adds a machine whose disk is mounted on the subdirectory `name`.
  public Machine add(String name) {
    var machine = new Machine(name, machines.size() + 1);
    machines.add(machine);
    HostNetworkLock.exclusively(machine::connect);
    machine.format();
    // A process may exit between the two commands.
    cleanup.add("ip netns pids $1 | xargs --no-run-if-empty kill -KILL || true", machine.namespace);
    return machine;
  }

  @Override
  public void close() {
    HostNetworkLock.exclusively(cleanup::close);
  }

  /// One network namespace and its disk.
  public final class Machine {
    private final String name;
    private final String address;
    private final String namespace;

    private Machine(String name, int number) {
      this.name = name;
      this.address = NamespaceMachines.this.address(number);
      this.namespace = bridge(subnet) + "-" + number;
    }

    public String address() {
      return address;
    }

    /// Returns the mount point of the disk.
    public Path disk() {
      return dir.resolve(name);
    }

    /// Returns the command prefix that enters this machine. (`ip netns exec` would copy all mounts
    /// and keep them busy.)
    public List<String> enter() {
      return List.of("nsenter", "--net=" + namespaceFile());
    }

    public Path namespaceFile() {
      return Path.of("/run/netns", namespace);
    }

    /// Drops all packets from this machine to `other`.
    public void cutTowards(Machine other) {
      ip(
          "-n %s neighbor replace %s lladdr %s nud permanent dev eth0",
          namespace, other.address, NOBODYS_MAC);
    }

    public void repairLinks() {
      ip("-n %s neighbor flush dev eth0 nud permanent", namespace);
    }

    /// Limits the link in each direction, behind a queue of 50 ms.
    public void limitLink(int megabitsPerSecond) {
      setQueue("tbf rate %dmbit burst 128kb latency 50ms".formatted(megabitsPerSecond));
    }

    public void unlimitLink() {
      setQueue("pfifo");
    }

    /// Sets the MTU of this machine's switch port, which then silently drops larger packets. The
    /// machines themselves keep using 1500 bytes.
    public void setPortMtu(int bytes) {
      // Packets that are left to segmentation offload would pass a virtual link of any MTU.
      machines.forEach(each -> ip("-n %s link set eth0 gso_max_segs 1", each.namespace));
      ip("link set %s mtu %d", namespace, bytes);
    }

    /// Limits the disk's throughput in each direction, and its write requests.
    public void limitDisk(int mebibytesPerSecond, int writesPerSecond) {
      ExternalTool.of(List.of(LIMIT_DISK.toString()))
          .run(disk(), mebibytesPerSecond, writesPerSecond)
          .expectSuccess();
    }

    public void unlimitDisk() {
      limitDisk(0, 0);
    }

    public void fillDisk() {
      var filled = ExternalTool.named("fallocate").run("--length", "1T", disk().resolve("filler"));
      if (!filled.stderr().contains("No space left")) {
        throw new AssertionError("the disk did not fill up: " + filled);
      }
    }

    public void freeDisk() throws IOException {
      Files.delete(disk().resolve("filler"));
      DurableFiles.syncParentDirectory(
          disk().resolve("filler")); // otherwise a power cut restores it
    }

    /// Drops unsynced data, as xfstests does, by shutting down the file system without a journal
    /// flush. The machine's processes must already be killed.
    public void cutPower() {
      ExternalTool.named("xfs_io").run("-x", "-c", "shutdown", disk()).expectSuccess();
      unmount();
      mount();
    }

    private void setQueue(String discipline) {
      run(TC, "qdisc replace dev %s root %s", namespace, discipline);
      run(TC, "-n %s qdisc replace dev eth0 root %s", namespace, discipline);
    }

    private void connect() {
      ip("netns add %s", namespace);
      cleanup.add("ip netns delete $1", namespace);
      ip("link add name %s type veth peer name eth0 netns %s", namespace, namespace);
      cleanup.add("ip link delete $1", namespace);
      ip("link set %s master %s up", namespace, bridge(subnet));
      ip("-n %s address add %s/24 dev eth0", namespace, address);
      ip("-n %s link set eth0 up", namespace);
      ip("-n %s link set lo up", namespace);
    }

    private void format() {
      ExternalTool.named("mkfs.ext4").run("-q", "-m", 0, "-b", 4096, image(), "4G").expectSuccess();
      cleanup.add("rm --force \"$1\"", image());
      mount();
      cleanup.add("umount --lazy \"$1\"", disk());
      // A limit outlives the loop device's file, and would slow down the device's next user.
      cleanup.add("\"$1\" \"$2\" 0 0", LIMIT_DISK, disk());
    }

    /// On a new loop device each time: another test's mount namespace may still hold the old one.
    private void mount() {
      var losetup = ExternalTool.named("losetup");
      var device = losetup.run("--find", "--show", image()).expectSuccess().stdout().strip();
      try {
        ExternalTool.named("mount")
            .run("--mkdir", "-o", "discard,noinit_itable", device, disk())
            .expectSuccess();
      } finally {
        // The kernel defers this until the file system is unmounted.
        losetup.run("--detach", device).expectSuccess();
      }
    }

    private void unmount() {
      unlimitDisk();
      ExternalTool.named("umount").run("--lazy", disk()).expectSuccess();
    }

    private Path image() {
      return dir.resolve(name + ".img");
    }

    @Override
    public String toString() {
      return name;
    }
  }

  private String address(int host) {
    return "198.18." + subnet + "." + host;
  }

  private static String bridge(int subnet) {
    return "lumeo" + subnet;
  }

  private static void ip(String command, Object... arguments) {
    run(IP, command, arguments);
  }

  @SuppressWarnings("AnnotateFormatMethod") // the annotation is not a dependency
  private static void run(ExternalTool tool, String command, Object... arguments) {
    tool.run((Object[]) command.formatted(arguments).split(" ")).expectSuccess();
  }
}
