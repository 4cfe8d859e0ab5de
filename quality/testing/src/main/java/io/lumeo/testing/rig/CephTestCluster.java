package io.lumeo.testing.rig;

import static org.awaitility.Awaitility.await;

import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.commands.LocalCommandRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/// A small real Ceph cluster with one monitor, one manager, three OSDs and the pool `rbd`.
/// Authentication is required, and the driver's user has only the permissions listed in the manual.
public final class CephTestCluster implements AutoCloseable {
  /// The initial pool.
  public static final String POOL = "rbd";

  private static final int OSDS = 3;

  /// Tuned for few threads, fast decisions and fresh statistics.
  private static final String SETTINGS =
      """
      auth_allow_insecure_global_id_reclaim = false
      osd_crush_chooseleaf_type = 0
      osd_pool_default_pg_autoscale_mode = off
      bluestore_block_size = 2147483648
      osd_op_queue = wpq
      osd_op_num_shards = 1
      osd_op_num_threads_per_shard = 2
      osd_recovery_sleep_hdd = 0
      osd_snap_trim_sleep_hdd = 0
      osd_mon_report_interval = 1
      ms_async_op_threads = 1
      paxos_propose_interval = 0.02
      mon_osd_reporter_subtree_level = osd
      mon_allow_pool_delete = true
      mon_tick_interval = 1
      mon_data_avail_warn = 0
      mon_pg_warn_min_per_osd = 0
      mgr_initial_modules =
      mgr_stats_period = 1
      mgr_tick_period = 1
      """;

  /// The Ceph release.
  public enum Release {
    /// The installed one, which is 16 on Debian 12.
    INSTALLED,
    /// Ceph 18, fetched on first use. Needs root.
    DEBIAN_13;

    private List<String> launcher() {
      if (this == INSTALLED) {
        return List.of();
      }
      var root = FetchedTools.path("ceph");
      // Its OSDs look for their plug-ins by a relative path.
      var command = new ArrayList<>(PrivateMountNamespace.with());
      command.addAll(
          List.of("sh", "-c", "mount --bind \"$0\" /usr && cd / && exec \"$@\"", root + "/usr"));
      return command;
    }
  }

  private final Path directory;
  private final List<String> launcher;
  private final CephDaemons daemons;

  private CephTestCluster(Path directory, List<String> launcher) {
    this.directory = directory;
    this.launcher = launcher;
    this.daemons = new CephDaemons(directory, launcher);
  }

  /// Starts the installed Ceph and waits until its pool is usable.
  ///
  /// @param directory the directory to create; its path must be short enough for sockets
  public static CephTestCluster start(Path directory) throws IOException {
    return start(directory, Release.INSTALLED);
  }

  /// Starts the given Ceph release.
  public static CephTestCluster start(Path directory, Release release) throws IOException {
    var rig = new CephTestCluster(Files.createDirectories(directory), release.launcher());
    try {
      // Debian 13's manager modules are slow to fail loading, and the statistics need none of them.
      var modules =
          release == Release.INSTALLED ? "" : "mgr_module_path = %s\n".formatted(directory);
      rig.daemons.start(SETTINGS + modules, 1, OSDS);
      rig.daemons.startManager();
      var keyring =
          rig.ceph(
              "auth",
              "get-or-create",
              "client.lumeo",
              "mon",
              "profile rbd, allow r, allow command \"osd pool set-quota\"",
              "mgr",
              "allow r",
              "osd",
              "profile rbd");
      Files.writeString(directory.resolve("lumeo.keyring"), keyring);
      await()
          .pollInterval(Duration.ofSeconds(2))
          .until(() -> rig.ceph("osd", "stat").contains(OSDS + " up"));
      rig.createPool(POOL);
      return rig;
    } catch (IOException | RuntimeException | AssertionError e) {
      rig.close();
      throw e;
    }
  }

  /// Creates an RBD pool and waits until the manager has statistics for it.
  public void createPool(String name) {
    ceph("osd", "pool", "create", name, 4);
    rbd("pool", "init", name);
    awaitFigures(name);
  }

  private void awaitFigures(String name) {
    await()
        .pollInterval(Duration.ofSeconds(1))
        .until(() ->
            ceph("df", "--format", "json")
                .matches("(?s).*\"name\":\"" + name + "\"[^}]*\"max_avail\":[1-9].*"));
  }

  /// Creates a 2+1 erasure-coded pool for image data.
  public void createErasureCodedPool(String name) {
    ceph("osd", "erasure-code-profile", "set", name, "k=2", "m=1", "crush-failure-domain=osd");
    ceph("osd", "pool", "create", name, 4, 4, "erasure", name);
    ceph("osd", "pool", "set", name, "allow_ec_overwrites", true);
    ceph("osd", "pool", "application", "enable", name, "rbd");
    awaitFigures(name);
  }

  /// The options of a host of `kind: ceph`.
  public Map<String, String> options() {
    return Map.of(
        "conf",
        daemons.configuration().toString(),
        "user",
        "lumeo",
        "keyring",
        directory.resolve("lumeo.keyring").toString());
  }

  /// Returns a local command runner that uses this release's tools.
  public CommandRunner commands() {
    return commands(LocalCommandRunner.direct());
  }

  /// Returns a runner that uses this release's tools on a host that shares this file system.
  public CommandRunner commands(CommandRunner host) {
    return new CommandRunner() {
      @Override
      public String host() {
        return host.host();
      }

      @Override
      public CommandResult run(HostCommand command)
          throws HostCommandException, InterruptedException {
        var line = new ArrayList<>(command.arguments());
        IntStream.range(0, line.size())
            .filter(i -> Set.of("rbd", "rados", "ceph").contains(line.get(i)))
            .findFirst()
            .ifPresent(program -> line.addAll(program, launcher));
        return host.run(command.withArguments(line));
      }
    };
  }

  /// Runs `ceph` as the administrator, and fails the test if that fails.
  public String ceph(Object... arguments) {
    return daemons.tool("ceph").run(arguments).expectSuccess().stdout();
  }

  /// Runs `rbd` as the administrator and asserts success.
  public String rbd(Object... arguments) {
    return daemons.tool("rbd").run(arguments).expectSuccess().stdout();
  }

  /// Returns the QEMU address of an image or snapshot, with administrator access.
  ///
  /// @param spec `rbd/db` or `rbd/db@monday`
  public String qemuAddress(String spec) {
    return "rbd:%s:conf=%s".formatted(spec, daemons.configuration());
  }

  public CephDaemons daemons() {
    return daemons;
  }

  @Override
  public void close() {
    daemons.close();
  }
}
