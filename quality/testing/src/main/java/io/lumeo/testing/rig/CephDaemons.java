package io.lumeo.testing.rig;

import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Runs real Ceph daemons as child processes, with all files in one directory. Monitors are named
/// `m0`, `m1`…; OSDs are file-backed. Not thread-safe.
public final class CephDaemons implements AutoCloseable {
  @SuppressWarnings("InlineFormatString") // a file template, too long to inline
  private static final String PLACES =
      """
      [global]
      fsid = %1$s
      mon_host = %2$s
      public_addr = 127.0.0.1
      ms_bind_msgr1 = false
      run_dir = %3$s
      admin_socket = %3$s/$name.$pid.asok
      crash_dir = %3$s/crash
      mon_data = %3$s/$name
      mgr_data = %3$s/$name
      osd_data = %3$s/$name
      keyring = %3$s/keyring
      log_file = /dev/null
      mon_cluster_log_file = /dev/null
      mon_data_avail_crit = 0
      """;

  private final Path directory;
  private final List<String> launcher;
  private final List<ExternalTool.Background> monitors = new ArrayList<>();
  private final List<ExternalTool.Background> osds = new ArrayList<>();
  private final List<ExternalTool.Background> managers = new ArrayList<>();

  /// Starts nothing yet.
  ///
  /// @param launcher the command prefix for Ceph's programs; empty to use the installed ones
  public CephDaemons(Path directory, List<String> launcher) {
    this.directory = directory;
    this.launcher = List.copyOf(launcher);
  }

  /// Returns the `ceph.conf` that gives clients administrator access.
  public Path configuration() {
    return directory.resolve("ceph.conf");
  }

  /// Returns a Ceph tool configured for this cluster.
  public ExternalTool tool(String program) {
    return ExternalTool.of(line(program, "-c", configuration().toString()));
  }

  private List<String> line(String... arguments) {
    return Stream.concat(launcher.stream(), Stream.of(arguments)).toList();
  }

  /// Creates a cluster and starts its monitors and OSDs, without waiting for the OSDs.
  ///
  /// @param settings the rest of `ceph.conf`, continuing the `[global]` section
  public void start(String settings, int monitorCount, int osdCount) throws IOException {
    var fsid = UUID.randomUUID().toString();
    var addresses = new ArrayList<String>();
    var map = directory.resolve("monmap");
    var making = new ArrayList<Object>(List.of("--create", "--fsid", fsid, map));
    for (int number = 0; number < monitorCount; number++) {
      try (var free = new ServerSocket(0)) {
        addresses.add("[v2:127.0.0.1:%d]".formatted(free.getLocalPort()));
      }
      making.addAll(List.of("--addv", "m" + number, addresses.getLast()));
    }
    Files.writeString(
        configuration(), PLACES.formatted(fsid, String.join(",", addresses), directory) + settings);
    Files.writeString(directory.resolve("keyring"), keyring(osdCount));
    tool("monmaptool").run(making.toArray()).expectSuccess();
    for (int number = 0; number < monitorCount; number++) {
      tool("ceph-mon").run("-i", "m" + number, "--mkfs", "--monmap", map).expectSuccess();
      monitors.add(tool("ceph-mon").start("-i", "m" + number, "-f"));
    }
    for (int number = 0; number < osdCount; number++) {
      var uuid = UUID.randomUUID();
      tool("ceph").run("osd", "new", uuid, number).expectSuccess();
      Files.createDirectory(directory.resolve("osd." + number));
      // Start in parallel; each shell execs its OSD.
      var script =
          "ceph-osd -c \"$0\" -i $1 --mkfs --osd-uuid $2 && exec ceph-osd -c \"$0\" -i $1 -f";
      osds.add(ExternalTool.of(line("sh", "-c", script)).start(configuration(), number, uuid));
    }
  }

  private static String keyring(int osdCount) {
    var all = new ArrayList<>(List.of("mon.", "client.admin", "mgr.x"));
    IntStream.range(0, osdCount).forEach(number -> all.add("osd." + number));
    return all.stream()
        .map(name ->
            "[%s]\nkey = %s\ncaps mon = \"allow *\"\ncaps mgr = \"allow *\"\ncaps osd = \"allow *\"\n"
                .formatted(name, newKey()))
        .collect(Collectors.joining());
  }

  /// A key consists of a type (AES), a timestamp, a length and the secret.
  private static String newKey() {
    var secret = new byte[16];
    new SecureRandom().nextBytes(secret);
    var key =
        ByteBuffer.allocate(28)
            .order(ByteOrder.LITTLE_ENDIAN)
            .putShort((short) 1)
            .putLong(0)
            .putShort((short) secret.length)
            .put(secret);
    return Base64.getEncoder().encodeToString(key.array());
  }

  /// Starts a manager, which usage statistics require.
  public void startManager() throws IOException {
    Files.createDirectories(directory.resolve("mgr.x"));
    managers.add(tool("ceph-mgr").start("-i", "x", "-f"));
  }

  /// Starts an OSD that was killed.
  public void restartOsd(int number) {
    osds.set(number, tool("ceph-osd").start("-i", number, "-f"));
  }

  /// Returns the monitors, indexed by number.
  public List<ExternalTool.Background> monitors() {
    return List.copyOf(monitors);
  }

  /// Returns the OSDs, indexed by number.
  public List<ExternalTool.Background> osds() {
    return List.copyOf(osds);
  }

  /// Kills all daemons.
  @Override
  public void close() {
    Stream.of(osds, managers, monitors)
        .flatMap(List::stream)
        .forEach(ExternalTool.Background::close);
  }
}
