package io.lumeo.benchmarks.hosts;

import io.lumeo.benchmarks.BenchmarkSubprocess;
import io.lumeo.commands.HostCommand;
import io.lumeo.testing.SyntheticLvmHost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;

/// Simulates a host with any number of volumes. `lvm`, `dmsetup`, `findmnt` and `/proc/diskstats`
/// return recorded output immediately, and every volume is a real ext4 image that the real `blkid`
/// reads.
///
/// In a separate mount namespace, the stubs are mounted over `/usr/local/sbin`, which is first on
/// Lumeo's command path, and the volumes over `/dev`. Needs root.
///
/// @param directory the directory of the recordings
/// @param volumes the number of volumes, excluding pools
record RecordedHost(Path directory, int volumes) {
  private static final String ENTER =
      """
      set -e
      mount -t overlay overlay -o "lowerdir=$1/dev:/dev" /dev
      mount --bind "$1/programs" /usr/local/sbin
      mount -t tmpfs tmpfs /run
      mkdir /run/sshd
      [ ! -e "$1/ssh_config" ] || mount --bind "$1/ssh_config" /etc/ssh/ssh_config
      shift
      exec "$@"
      """;

  /// Writes the recordings for the given number of volumes to a new directory.
  static RecordedHost create(Path directory, int volumes) throws IOException, InterruptedException {
    checkRights();
    var host = new RecordedHost(directory, volumes);
    var recorded = new SyntheticLvmHost(volumes);
    Files.createDirectories(directory.resolve("programs"));
    host.makeDevices(recorded.paths());
    host.makePrograms(recorded);
    return host;
  }

  private static void checkRights() throws IOException {
    if (!Files.getAttribute(Path.of("/proc/self"), "unix:uid").equals(0)) {
      throw new IOException(
          "a host of recorded answers needs a mount namespace of its own; run this part as root");
    }
  }

  /// All devices are aliases of one file system.
  private void makeDevices(List<String> paths) throws IOException, InterruptedException {
    var image = directory.resolve("ext4");
    BenchmarkSubprocess.run("truncate", "--size=10G", image.toString());
    BenchmarkSubprocess.run("mkfs.ext4", "-q", "-F", "-E", "nodiscard", image.toString());
    for (var path : paths) {
      var device = directory.resolve(path.substring(1));
      Files.createDirectories(device.getParent());
      Files.createSymbolicLink(device, image);
    }
  }

  private void makePrograms(SyntheticLvmHost host) throws IOException {
    var report = record(host, "lvm", "fullreport");
    var settings = record(host, "lvm", "lvmconfig");
    program(
        "lvm",
        """
        case $1 in
          version) echo '  LVM version:     2.03.31(2) (2025-02-27)' ;;
          fullreport) exec /bin/cat %s ;;
          lvmconfig) exec /bin/cat %s ;;
        esac
        """
            .formatted(report, settings));
    program(
        "dmsetup",
        """
        case "$*" in
          status*) exec /bin/cat %s ;;
          *major*) exec /bin/cat %s ;;
          *) exec /bin/cat %s ;;
        esac
        """
            .formatted(
                record(host, "dmsetup", "status"),
                record(host, "dmsetup", "info", "major,minor,uuid"),
                record(host, "dmsetup", "info", "name,uuid")));
    program("findmnt", "exec /bin/cat " + record(host, "findmnt"));
    program(
        "cat",
        """
        [ "$*" != /proc/diskstats ] || set -- %s
        exec /bin/cat "$@"
        """
            .formatted(record(host, "cat", "/proc/diskstats")));
  }

  private Path record(SyntheticLvmHost host, String... command) throws IOException {
    var name = String.join("-", command).replaceAll("[/,]", "-");
    return Files.writeString(
        directory.resolve(name), host.run(HostCommand.of(List.of(command))).stdout());
  }

  private void program(String name, String script) throws IOException {
    var file = directory.resolve("programs").resolve(name);
    Files.writeString(file, "#!/bin/sh\n" + script);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  /// Installs an `ssh` configuration for the processes started on this host.
  void configureSsh(String configuration) throws IOException {
    Files.writeString(directory.resolve("ssh_config"), configuration);
  }

  /// Wraps a command so that it runs on this host, in the same process.
  List<String> on(String... command) {
    var all = new ArrayList<>(List.of("unshare", "--mount", "sh", "-c", ENTER, "sh"));
    all.add(directory.toString());
    all.addAll(List.of(command));
    return List.copyOf(all);
  }

  /// Verifies that the program under test sees the recorded data.
  void check(Path lumeo) throws IOException, InterruptedException {
    var said = BenchmarkSubprocess.run(on(lumeo.toString(), "system", "usage", "--output=json"));
    var seen = said.split("\"uuid\"", -1).length - 1;
    if (seen < volumes) {
      throw new IOException("%d volumes were recorded, and %d seen".formatted(volumes, seen));
    }
  }
}
