package io.lumeo.compatibility;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.FetchedTools;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/// A Debian root directory booted with systemd as PID 1 in separate namespaces. Services run as on
/// a real machine and stop with it. Needs root.
public final class BootedDebian implements AutoCloseable {
  private static final Duration LONG = Duration.ofMinutes(10);

  /// Sets up the environment that systemd expects, without letting it change this machine's
  /// settings.
  private static final String BOOT =
      """
      set -e
      mount --make-rprivate /
      mount --bind "$0" "$0"
      cd "$0"
      mount -t proc proc proc
      mount --bind proc/sys proc/sys
      mount -o remount,ro,bind proc/sys
      mount -t sysfs -o ro sysfs sys
      mount -t tmpfs -o mode=755 tmpfs run
      if [ -d /sys/fs/cgroup/systemd ]; then
        mount -t tmpfs -o mode=755 tmpfs sys/fs/cgroup
        mkdir sys/fs/cgroup/systemd
        mount -t cgroup -o none,name=systemd cgroup sys/fs/cgroup/systemd
      else
        mount -t cgroup2 cgroup2 sys/fs/cgroup
      fi
      mkdir -p old
      pivot_root . old
      umount -l old
      exec env -i container=lumeo PATH=/usr/sbin:/usr/bin:/sbin:/bin /lib/systemd/systemd --show-status=no
      """;

  private final ExternalTool.Background namespaces;
  private final Path cgroup;

  private BootedDebian(ExternalTool.Background namespaces, Path cgroup) {
    this.namespaces = namespaces;
    this.cgroup = cgroup;
  }

  /// Installs this machine's Debian release into a directory.
  ///
  /// @param packages additional packages, comma-separated
  public static void install(Path tree, String packages) throws IOException {
    ExternalTool.named("mmdebstrap")
        .within(TestTimeouts.LONG_JOB)
        .run(
            "--quiet",
            "--variant=essential",
            "--include=" + packages,
            suite(),
            tree,
            FetchedTools.mirror())
        .expectSuccess();
  }

  /// Boots a directory without a network and waits until it accepts commands.
  static BootedDebian boot(Path tree) throws IOException {
    return boot(tree, List.of("unshare", "--net"));
  }

  /// Boots a directory in the network namespace that the command prefix `network` enters.
  public static BootedDebian boot(Path tree, List<String> network) throws IOException {
    var cgroup = Files.createDirectory(ownCgroup().resolve("lumeo-" + UUID.randomUUID()));
    var command =
        new ArrayList<>(
            List.of("sh", "-c", "echo $$ >\"$0\"/cgroup.procs && exec \"$@\"", cgroup.toString()));
    command.addAll(network);
    command.addAll(
        PrivateMountNamespace.with(
            "--pid", "--uts", "--ipc", "--cgroup", "--fork", "--kill-child"));
    command.addAll(List.of("sh", "-c", BOOT, tree.toString()));
    var debian = new BootedDebian(ExternalTool.of(command).start(), cgroup);
    try {
      debian.namespaces.await(debian::takesCommands);
    } catch (AssertionError e) {
      try (debian) {
        throw e;
      }
    }
    return debian;
  }

  /// Each systemd gets a child cgroup of this one; otherwise they would claim each other's
  /// services.
  private static Path ownCgroup() throws IOException {
    var named = Path.of("/sys/fs/cgroup/systemd");
    var hierarchy = Files.isDirectory(named) ? ":name=systemd:/" : "0::/";
    var line =
        Files.readAllLines(Path.of("/proc/self/cgroup")).stream()
            .filter(each -> each.contains(hierarchy))
            .findFirst()
            .orElseThrow();
    return (Files.isDirectory(named) ? named : Path.of("/sys/fs/cgroup"))
        .resolve(line.substring(line.indexOf('/') + 1));
  }

  private static String suite() throws IOException {
    return Files.readAllLines(Path.of("/etc/os-release")).stream()
        .filter(line -> line.startsWith("VERSION_CODENAME="))
        .map(line -> line.substring(line.indexOf('=') + 1))
        .findFirst()
        .orElse("stable");
  }

  private boolean takesCommands() {
    return systemd()
        .map(first -> Files.exists(Path.of("/proc/" + first, "root/run/systemd/private")))
        .orElse(false);
  }

  private Optional<Long> systemd() {
    return ProcessHandle.of(namespaces.pid()).stream()
        .flatMap(ProcessHandle::children)
        .map(ProcessHandle::pid)
        .findFirst();
  }

  /// Runs a command in the guest and returns its output. The command must succeed.
  public String run(Object... arguments) {
    var first =
        systemd()
            .orElseThrow(() -> new AssertionError("systemd has ended: " + namespaces.output()));
    var enter =
        List.of(ExternalTool.find("nsenter").toString(), "--all", "--target", first.toString());
    var clean = List.of("env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root");
    return ExternalTool.of(Stream.of(enter, clean).flatMap(List::stream).toList())
        .within(LONG)
        .run(arguments)
        .expectSuccess()
        .stdout();
  }

  /// Waits until a shell condition is true in the guest.
  void await(String condition) {
    run("timeout", "120", "sh", "-c", "until " + condition + "; do sleep 0.1; done");
  }

  /// Stops all guest processes.
  @Override
  public void close() {
    namespaces.close();
    // A cgroup can be removed once its last process has gone.
    Awaitility.await()
        .untilAsserted(() ->
            ExternalTool.named("find")
                .run(cgroup, "-depth", "-type", "d", "-delete")
                .expectSuccess());
  }
}
