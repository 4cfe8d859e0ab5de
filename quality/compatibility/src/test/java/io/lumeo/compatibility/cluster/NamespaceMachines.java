package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.common.DurableFiles;
import io.lumeo.compatibility.HostNetworkLock;
import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// Machines for a test: each a network namespace on one bridge, with an ext4 disk of its own that
/// can fill up and lose power. Needs root.
final class NamespaceMachines implements AutoCloseable {
  private static final ExternalTool IP = ExternalTool.named("ip");

  /// An unused address. Packets sent to it are dropped silently, as by a broken switch.
  private static final String NOBODYS_MAC = "02:00:00:00:00:01";

  private final Path dir;
  private final int subnet;
  private final List<Machine> machines = new ArrayList<>();

  /// Uses the first free subnet in the range reserved for testing (RFC 2544).
  NamespaceMachines(Path dir) {
    this.dir = dir;
    this.subnet =
        IntStream.range(1, 255)
            .filter(number ->
                IP.run("link", "add", "name", bridge(number), "type", "bridge").exit() == 0)
            .findFirst()
            .orElseThrow(() -> new AssertionError("no bridge can be made; this test needs root"));
    HostNetworkLock.exclusively(this::raiseBridge);
  }

  private void raiseBridge() {
    ip("address add %s/24 dev %s", address(254), bridge(subnet));
    // Otherwise the bridge takes a port's address, which changes as machines are added.
    ip("link set %s address 02:00:00:00:%02x:fe up", bridge(subnet), subnet);
  }

  Machine add(String name) {
    var machine = new Machine(name, machines.size() + 1);
    machines.add(machine);
    HostNetworkLock.exclusively(machine::connect);
    machine.format();
    return machine;
  }

  @Override
  public void close() {
    HostNetworkLock.exclusively(() -> {
      machines.forEach(Machine::remove);
      ip("link delete %s", bridge(subnet));
    });
  }

  final class Machine {
    private final String name;
    private final String address;
    private final String namespace;
    private String loopDevice;

    private Machine(String name, int number) {
      this.name = name;
      this.address = NamespaceMachines.this.address(number);
      this.namespace = bridge(subnet) + "-" + number;
    }

    String address() {
      return address;
    }

    /// Returns the mount point of the disk.
    Path disk() {
      return dir.resolve(name);
    }

    /// Returns the command prefix that enters this machine. (`ip netns exec` would copy all mounts
    /// and keep them busy.)
    List<String> enter() {
      return List.of("nsenter", "--net=/run/netns/" + namespace);
    }

    /// Drops all packets from this machine to `other`.
    void cutTowards(Machine other) {
      ip(
          "-n %s neighbor replace %s lladdr %s nud permanent dev eth0",
          namespace, other.address, NOBODYS_MAC);
    }

    void repairLinks() {
      ip("-n %s neighbor flush dev eth0 nud permanent", namespace);
    }

    void fillDisk() {
      var filled = ExternalTool.named("fallocate").run("--length", "1T", disk().resolve("filler"));
      assertThat(filled.stderr()).contains("No space left");
    }

    void freeDisk() throws IOException {
      Files.delete(disk().resolve("filler"));
      DurableFiles.syncParentDirectory(
          disk().resolve("filler")); // otherwise a power cut restores it
    }

    /// Drops unsynced data, as xfstests does, by shutting down the file system without a journal
    /// flush. The machine's processes must already be killed.
    void cutPower() {
      ExternalTool.named("xfs_io").run("-x", "-c", "shutdown", disk()).expectSuccess();
      unmount();
      mount();
    }

    private void connect() {
      ip("netns add %s", namespace);
      ip("link add name %s type veth peer name eth0 netns %s", namespace, namespace);
      ip("link set %s master %s up", namespace, bridge(subnet));
      ip("-n %s address add %s/24 dev eth0", namespace, address);
      ip("-n %s link set eth0 up", namespace);
      ip("-n %s link set lo up", namespace);
    }

    private void format() {
      ExternalTool.named("mkfs.ext4").run("-q", "-m", 0, "-b", 4096, image(), "4G").expectSuccess();
      mount();
    }

    /// On a new loop device each time: another test's mount namespace may still hold the old one.
    private void mount() {
      loopDevice =
          ExternalTool.named("losetup")
              .run("--find", "--show", image())
              .expectSuccess()
              .stdout()
              .strip();
      ExternalTool.named("mount")
          .run("--mkdir", "-o", "discard,noinit_itable", loopDevice, disk())
          .expectSuccess();
    }

    private void unmount() {
      if (loopDevice != null) {
        ExternalTool.named("umount").run("--lazy", disk()).expectSuccess();
        ExternalTool.named("losetup").run("--detach", loopDevice).expectSuccess();
        loopDevice = null;
      }
    }

    private void remove() {
      unmount();
      ip("link delete %s", namespace);
      ip("netns delete %s", namespace);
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
    IP.run((Object[]) command.formatted(arguments).split(" ")).expectSuccess();
  }
}
