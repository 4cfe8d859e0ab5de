package io.lumeo.simulation;

import static io.lumeo.cluster.protocol.ProtocolVersion.CURRENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity.Role;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.testing.SimulatedEventLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// Takes a simulated cluster from the current protocol version to the [NextProtocolVersion], node
/// by node, in the midst of a history. Unlike `lumeo cluster upgrade`, it waits for nothing to
/// heal.
///
/// An old node runs today's code behind the [RecordedWireSchema] of its version: it neither sends
/// nor takes a later request or field, and a master must never be given a later command.
final class SimulatedUpgrade {
  private static final RecordedWireSchema RECORDING = new RecordedWireSchema(CURRENT);

  /// That of the manual, and the one in which the new features meet the most old nodes.
  private static final List<List<Role>> ORDERS =
      List.of(
          List.of(Role.DATANODE, Role.GATEWAY, Role.MASTER),
          List.of(Role.MASTER, Role.GATEWAY, Role.DATANODE));

  private final SimulatedCluster cluster;
  private final Random random;
  private final SimulationTrace trace;
  private final ClusterFaultInjector faultInjector;

  /// The nodes whose machines have only the old program, in their order.
  private final List<String> waiting = new ArrayList<>();

  /// Of the others, the last process of the old program.
  private final Map<String, SimulatedEventLoop> lastOld = new HashMap<>();

  private final Set<String> inMaintenance = new HashSet<>();
  private int mixedRequests;

  /// No node is old until [#begin].
  SimulatedUpgrade(
      SimulatedCluster cluster,
      Random random,
      SimulationTrace trace,
      ClusterFaultInjector faultInjector) {
    this.cluster = cluster;
    this.random = random;
    this.trace = trace;
    this.faultInjector = faultInjector;
  }

  /// Makes all nodes old.
  void begin() {
    begin(random.nextInt(3) == 0 ? List.of() : ORDERS.get(random.nextInt(ORDERS.size())));
  }

  /// Like [#begin()], in the order that lets old nodes meet the new features.
  void beginWithMasters() {
    begin(ORDERS.getLast());
  }

  /// @param order empty for a random one
  private void begin(List<Role> order) {
    // The cluster was started with the next version, whose last proposals must commit first.
    cluster.oldestMaster = () -> CURRENT;
    cluster.run(Duration.ofMillis(20));
    waiting.addAll(cluster.names());
    Collections.shuffle(waiting, random);
    waiting.sort(Comparator.comparingInt(node -> order.indexOf(SimulatedCluster.role(node))));
    cluster.oldestMaster = this::oldestMaster;
    trace.add(() -> "to be upgraded: " + waiting);
  }

  boolean hasNodesLeft() {
    return !waiting.isEmpty();
  }

  /// Installs the new program on the next machine, and has its node stopped as its role asks. A
  /// fault may be faster.
  void next() {
    var node = waiting.removeFirst();
    var loop = cluster.loop(node);
    lastOld.put(node, loop);
    trace.add(() -> "UPGRADE " + node);
    CompletableFuture<?> prepared =
        switch (SimulatedCluster.role(node)) {
          case DATANODE -> beginMaintenance(node);
          case GATEWAY -> cluster.gateway(node).stop();
          case MASTER, ADMIN, ANONYMOUS -> CompletableFuture.completedFuture(node);
        };
    Runnable restart = () -> restart(node, loop);
    var _ = prepared.whenComplete((_, _) -> cluster.clock.schedule(Duration.ZERO, restart));
    cluster.clock.schedule(Duration.ofSeconds(3), restart);
  }

  /// Lets time pass until no node is about to be restarted.
  void awaitRestarts() {
    cluster.runUntil(
        "the upgraded nodes have stopped",
        () -> lastOld.values().stream().allMatch(SimulatedEventLoop::isDead));
  }

  /// Restarts all that are still old, at once.
  void finish() {
    waiting.forEach(node -> lastOld.put(node, cluster.loop(node)));
    waiting.clear();
    cluster.names().stream().filter(this::isOld).forEach(cluster::restart);
  }

  /// How many requests have passed between an old node and a new one.
  int mixedRequests() {
    return mixedRequests;
  }

  /// The service of a node, as the versions of both ends let it be reached.
  RpcHandler of(String node, RpcHandler service) {
    return (from, request) -> {
      if (!isOld(node) && !isOld(from.id())) {
        return service.handle(from, request);
      }
      mixedRequests += from.role() != Role.ADMIN && isOld(node) != isOld(from.id()) ? 1 : 0;
      return RECORDING.has(request)
          ? service.handle(from, RECORDING.trimmed(request)).thenApply(RECORDING::trimmed)
          : ClusterException.failure(
              ClusterException.Code.INVALID, "protocol %s has no such request".formatted(CURRENT));
    };
  }

  /// Hears of each command as it is committed.
  void check(ClusterMetadataCommand command) {
    if (oldestMaster().equals(CURRENT)) {
      assertThat(NextProtocolVersion.requiredBy(command))
          .as("an old master cannot read %s", command)
          .isLessThan(NextProtocolVersion.NUMBER);
    }
  }

  private void restart(String node, SimulatedEventLoop old) {
    if (!old.isDead()) {
      faultInjector.restart(node);
    }
    if (inMaintenance.remove(node)) {
      cluster.clock.schedule(
          Duration.ofSeconds(1),
          () -> {
            var _ = cluster.send(new ClusterAdminRequest.SetMode(node, NodeMode.IN_SERVICE));
          });
    }
  }

  private CompletableFuture<?> beginMaintenance(String node) {
    inMaintenance.add(node);
    return cluster.send(new ClusterAdminRequest.SetMode(node, NodeMode.MAINTENANCE));
  }

  private boolean isOld(String node) {
    return waiting.contains(node)
        || (lastOld.containsKey(node) && lastOld.get(node).equals(cluster.loop(node)));
  }

  private ProtocolVersion oldestMaster() {
    return cluster.log.members().stream().anyMatch(it -> isOld(it.node()))
        ? CURRENT
        : NextProtocolVersion.NUMBER;
  }
}
