package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.server.InProcessCli;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.Launcher;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/// A cluster whose nodes are real processes that the test starts, stops, kills and pauses; nothing
/// restarts them. They are called `master-1`, `datanode-1`, `gateway-1` and so on. Closing kills
/// them all. Thread-safe.
final class ProcessCluster implements AutoCloseable {
  /// The nightly suites transfer a lot of data, and TLS is slow without C2.
  private static final String OPTIONS =
      Boolean.getBoolean("nightly") ? "-ea" : Launcher.SHORT_LIVED;

  private static final int LOG_LINES = 40;

  private final LocalCluster layout;
  private final Function<String, List<String>> prefix;
  private final Map<String, ExternalTool.Background> running = new ConcurrentHashMap<>();
  private final Path logs;
  private final ClusterAdminClient admin;

  /// Starts nothing yet.
  ///
  /// @param prefix maps a node name to a command prefix, such as `ip netns exec …`
  /// @param logs the directory that receives each process's output on exit
  ProcessCluster(LocalCluster layout, Function<String, List<String>> prefix, Path logs)
      throws IOException {
    this.logs = logs;
    this.layout = layout;
    this.prefix = prefix;
    admin = ClusterAdminClient.open(layout.directory().credentials());
  }

  /// Creates a cluster on its own loopback address and waits until it is ready.
  static ProcessCluster start(Path directory, int masters, int datanodes, int gateways)
      throws IOException {
    var shape =
        new LocalCluster.ClusterTopology(
            masters, datanodes, gateways, LocalCluster.randomLoopback());
    return start(LocalCluster.create(new ClusterAdminDirectory(directory), shape), _ -> List.of());
  }

  /// Starts a cluster from an existing layout.
  static ProcessCluster start(LocalCluster layout, Function<String, List<String>> prefix)
      throws IOException {
    var cluster =
        new ProcessCluster(
            layout, prefix, Files.createDirectories(layout.directory().path().resolve("output")));
    try {
      layout.nodes().forEach(node -> cluster.start(node.id()));
      cluster.awaitReady();
      return cluster;
    } catch (IOException | RuntimeException | AssertionError e) {
      cluster.close();
      throw e;
    }
  }

  LocalCluster layout() {
    return layout;
  }

  ClusterAdminClient admin() {
    return admin;
  }

  /// Starts a stopped node without waiting for it.
  void start(String node) {
    var command = new ArrayList<>(prefix.apply(node));
    command.add(Launcher.path());
    var process =
        ExternalTool.of(command)
            .with("JAVA_HOME", System.getProperty("java.home"))
            .with(Launcher.OPTIONS_VARIABLE, OPTIONS)
            .start(layout.arguments(layout.node(node)).toArray());
    assertThat(running.put(node, process)).as("the earlier process of " + node).isNull();
  }

  /// Waits until the leader reports every node as up. Fails with the logs if a node exits.
  void awaitReady() throws IOException {
    try {
      layout.awaitReady(
          TestTimeouts.HANG, () -> running.values().stream().allMatch(ProcessCluster::isAlive));
    } catch (StorageException.Unavailable e) {
      throw new AssertionError(e.getMessage() + "\n" + logs(), e);
    }
  }

  /// `kill -9`; returns when the process is gone.
  void kill(String node) {
    try (var process = Objects.requireNonNull(running.remove(node), node + " does not run")) {
      process.kill();
      Files.writeString(
          logs.resolve(node + ".log"),
          process.output() + "-- ended\n",
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Kills the nodes simultaneously with SIGKILL.
  void kill(List<String> nodes) {
    signal(nodes, "KILL");
    nodes.forEach(this::kill);
  }

  /// SIGTERM; returns its exit code.
  int stop(String node) {
    signal(node, "TERM");
    int exitCode = process(node).awaitEnd();
    kill(node);
    return exitCode;
  }

  /// Sends a signal such as `STOP` or `CONT`.
  void signal(String node, String name) {
    signal(List.of(node), name);
  }

  void signal(List<String> nodes, String name) {
    var pids = nodes.stream().map(node -> process(node).pid());
    ExternalTool.of(List.of("kill", "-" + name)).run(pids.toArray()).expectSuccess();
  }

  /// Fails with the log tail of any process that has exited unexpectedly.
  void assertAllRun() {
    running.forEach((node, process) ->
        assertThat(isAlive(process)).as(() -> node + " has ended:\n" + tail(process)).isTrue());
  }

  ExternalTool.Background process(String node) {
    return Objects.requireNonNull(running.get(node), node + " does not run");
  }

  /// Sends a request to the leader, retrying until there is one.
  <R extends Record> R call(ClusterAdminRequest<R> request) throws IOException {
    return admin.call(request, Duration.ofSeconds(15), TestTimeouts.HANG);
  }

  String leader() throws IOException {
    return call(new ClusterAdminRequest.GetStatus(false)).masters().self();
  }

  /// Creates a thin volume and returns its UUID.
  String createVolume(String name, long sizeBytes, int replicas) throws IOException {
    var uuid = UUID.randomUUID().toString();
    var options = ClusterVolumeChange.Options.thin(replicas);
    call(
        new ClusterAdminRequest.Submit(
            uuid, new ClusterVolumeChange.Create(uuid, name, sizeBytes, options, new TreeSet<>())));
    return uuid;
  }

  Path nbdSocket(String gateway) {
    return Objects.requireNonNull(layout.nbdSockets().get(gateway));
  }

  /// Runs a command, such as `volume list`, on the cluster, in the test's own process.
  ExternalTool.Result run(Object... arguments) {
    var all = new ArrayList<Object>(List.of(arguments));
    all.addAll(List.of("--dir", layout.directory().path()));
    return InProcessCli.run(all.toArray());
  }

  /// Returns the logs of the running nodes since they started.
  String logs() {
    var logs = new StringBuilder();
    new TreeMap<>(running)
        .forEach((node, process) -> logs.append("--- " + node + "\n" + process.output()));
    return logs.toString();
  }

  @Override
  public void close() {
    List.copyOf(running.keySet()).forEach(this::kill);
    admin.close();
  }

  private static String tail(ExternalTool.Background process) {
    var lines = process.output().lines().toList();
    return String.join("\n", lines.subList(Math.max(0, lines.size() - LOG_LINES), lines.size()));
  }

  private static boolean isAlive(ExternalTool.Background process) {
    return ProcessHandle.of(process.pid()).isPresent();
  }
}
