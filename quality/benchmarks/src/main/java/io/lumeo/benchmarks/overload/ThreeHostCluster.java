package io.lumeo.benchmarks.overload;

import io.lumeo.benchmarks.DirectoryCleaner;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.NamespaceMachines;
import io.lumeo.testing.rig.NamespaceMachines.Machine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// A cluster of real processes on three [NamespaceMachines], with default settings. Host N runs
/// `master-N` and `datanode-N`, and the first host also runs the gateway. A host's disk holds only
/// its datanode; the masters' state is on tmpfs, as if on a separate disk. Needs root. Not
/// thread-safe.
public final class ThreeHostCluster implements AutoCloseable {
  private static final List<String> DATANODES = List.of("datanode-1", "datanode-2", "datanode-3");

  /// The leader's log message for an extent that loses a replica.
  private static final String EVICTION = "continue with the replicas on";

  private final Path directory;
  private final Path logs;
  private final NamespaceMachines machines;
  private final List<Machine> hosts;
  private final LocalCluster layout;
  private final Map<String, ExternalTool.Background> running = new HashMap<>();

  /// Creates the hosts and starts nothing yet, so that [#close] can clean up after a failed start.
  ///
  /// @param logs the directory for the nodes' logs; it is emptied first
  public ThreeHostCluster(Path logs) throws IOException {
    DirectoryCleaner.delete(Files.createDirectories(logs));
    this.logs = Files.createDirectories(logs);
    directory = Files.createTempDirectory(Path.of("/dev/shm"), "lumeo-hosts-");
    machines = new NamespaceMachines(directory);
    hosts = DATANODES.stream().map(machines::add).toList();
    layout =
        LocalCluster.create(
            new ClusterAdminDirectory(directory),
            new LocalCluster.ClusterTopology(3, 3, 1, node -> hostOf(node).address()));
  }

  /// Starts all nodes and waits until they are up.
  public void start() throws IOException {
    layout.nodes().forEach(node -> start(node.id()));
    layout.awaitReady(
        TestTimeouts.HANG,
        () -> running.values().stream().allMatch(node -> ProcessHandle.of(node.pid()).isPresent()));
  }

  /// Starts a stopped node without waiting for it.
  public void start(String node) {
    var command = new ArrayList<>(hostOf(node).enter());
    command.addAll(
        List.of("sh", "-c", "exec \"$@\" >>\"$0\" 2>&1", log(node).toString(), Launcher.path()));
    running.put(node, withJava(command).start(layout.arguments(layout.node(node)).toArray()));
  }

  /// Kills a node with SIGKILL.
  public void kill(String node) {
    Objects.requireNonNull(running.remove(node), node + " does not run").close();
  }

  public List<Machine> hosts() {
    return hosts;
  }

  /// Returns the host of a node such as `datanode-2`.
  public Machine hostOf(String node) {
    return hosts.get(Integer.parseInt(node.substring(node.indexOf('-') + 1)) - 1);
  }

  /// Restores the full speed of all links and disks.
  public void removeLimits() {
    hosts.forEach(Machine::unlimitLink);
    hosts.forEach(Machine::unlimitDisk);
  }

  public ClusterAdminDirectory directory() {
    return layout.directory();
  }

  /// Creates a volume with the default replication, and returns the fio command that accesses it.
  public List<String> createVolume(String name, long sizeBytes) {
    withJava(List.of(Launcher.path()))
        .run("volume", "create", name, sizeBytes, "--dir", directory)
        .expectSuccess();
    var socket = layout.nbdSockets().firstEntry().getValue();
    return List.of("fio", "--ioengine=nbd", "--uri=" + LocalCluster.nbdUri(socket, name));
  }

  /// Returns a log line for each time that an extent has lost replicas. Unlike the status, the logs
  /// also show evictions that were repaired at once.
  public List<String> evictions() throws IOException {
    var lines = new ArrayList<String>();
    for (var node : layout.nodes()) {
      Files.readAllLines(log(node.id())).stream()
          .filter(line -> line.contains(EVICTION))
          .forEach(lines::add);
    }
    return lines;
  }

  @Override
  public void close() throws IOException {
    try (machines) {
      removeLimits(); // a process cannot exit while it waits for its disk
      running.values().forEach(ExternalTool.Background::close);
    }
    DirectoryCleaner.delete(directory);
  }

  private Path log(String node) {
    return logs.resolve(node + ".log");
  }

  private static ExternalTool withJava(List<String> command) {
    return ExternalTool.of(command).with("JAVA_HOME", System.getProperty("java.home"));
  }
}
