package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.NamespaceMachines;
import io.lumeo.testing.rig.NamespaceMachines.Machine;
import java.io.IOException;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// A cluster of real processes, each on one of [NamespaceMachines]: 3 masters, 4 datanodes and 2
/// gateways.
final class ClusterOnMachines implements AutoCloseable {
  private static final Duration LOOK_AGAIN = Duration.ofMillis(200);

  /// Overrides the election timeout, which a stable leader needs on machines where processes stall
  /// for seconds.
  private static final Integer ELECTION_MILLIS = Integer.getInteger("election");

  private final NamespaceMachines machines;
  private final Map<String, Machine> hosts = new TreeMap<>();
  private final Path logs;
  private ProcessCluster processes;

  /// Starts nothing yet, so that [#close] can clean up after a failed start.
  ///
  /// @param logs the directory for process logs
  ClusterOnMachines(Path dir, Path logs) {
    this.machines = new NamespaceMachines(dir);
    this.logs = logs;
  }

  void start(Path dir) throws IOException {
    var shape =
        new LocalCluster.ClusterTopology(
            3, 4, 2, node -> hosts.computeIfAbsent(node, machines::add).address());
    var layout = LocalCluster.create(new ClusterAdminDirectory(dir), shape);
    if (ELECTION_MILLIS != null) {
      for (var master : nodes("master")) {
        var file = dir.resolve("configs/%s.json".formatted(master));
        var setting = "{\"election_timeout\": %d,".formatted(ELECTION_MILLIS);
        Files.writeString(file, setting + Files.readString(file).substring(1));
      }
    }
    processes = new ProcessCluster(layout, node -> machine(node).enter(), logs);
    nodes().forEach(this::start);
    // The first node of a build creates the AOT cache, which takes minutes on a busy machine.
    awaitThat(TestTimeouts.LONG_JOB, this::status);
    awaitWhole();
  }

  List<String> nodes() {
    return List.copyOf(hosts.keySet());
  }

  /// The nodes of a role: `master`, `datanode` or `gateway`.
  List<String> nodes(String role) {
    return nodes().stream().filter(node -> node.startsWith(role)).toList();
  }

  Machine machine(String node) {
    return hosts.get(node);
  }

  /// Returns the `host:port` on which a node accepts requests.
  String endpoint(String node) {
    return processes.layout().node(node).endpoint();
  }

  ClusterAdminClient admin() {
    return processes.admin();
  }

  List<SocketAddress> gateways() {
    return processes.layout().nbdSockets().values().stream()
        .<SocketAddress>map(UnixDomainSocketAddress::of)
        .toList();
  }

  ClusterStatus status() throws IOException {
    return admin()
        .call(
            new ClusterAdminRequest.GetStatus(false), Duration.ofSeconds(2), Duration.ofSeconds(4));
  }

  void start(String node) {
    processes.start(node);
  }

  /// Stops a node with SIGTERM, and starts it again.
  void upgrade(String node) {
    assertThat(processes.stop(node)).as("the exit code of " + node).isZero();
    start(node);
  }

  ClusterAdminDirectory directory() {
    return processes.layout().directory();
  }

  /// Kills the nodes simultaneously with SIGKILL.
  void kill(List<String> nodes) {
    processes.kill(nodes);
  }

  void signal(String signal, List<String> nodes) {
    processes.signal(nodes, signal);
  }

  /// No injected fault should make a process exit on its own.
  void assertAllRun() {
    processes.assertAllRun();
  }

  /// Waits until every node is up and every extent has all its replicas.
  void awaitWhole() {
    awaitThat(() -> {
      var status = status();
      assertThat(status.masters().silent()).as("silent masters").isEmpty();
      assertThat(status.gateways()).hasSize(2).allMatch(ClusterStatus.GatewayInfo::up, "up");
      assertThat(status.datanodes())
          .hasSize(4)
          .allMatch(node -> node.up() && node.space().failedBytes() == 0, "up, with its disk");
      var healing = status.healing();
      assertThat(healing.degraded() + healing.unavailable() + healing.damaged())
          .as("%s", healing)
          .isZero();
    });
  }

  void awaitThat(org.awaitility.core.ThrowingRunnable assertion) {
    awaitThat(TestTimeouts.HANG, assertion);
  }

  private void awaitThat(Duration timeout, org.awaitility.core.ThrowingRunnable assertion) {
    await()
        .atMost(timeout)
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(LOOK_AGAIN)
        .failFast(this::assertAllRun)
        .untilAsserted(() -> {
          try {
            assertion.run();
          } catch (ClusterException noLeader) {
            throw new AssertionError(noLeader.getMessage(), noLeader);
          }
        });
  }

  @Override
  public void close() {
    try (machines) {
      if (processes != null) {
        processes.close();
      }
    }
  }
}
