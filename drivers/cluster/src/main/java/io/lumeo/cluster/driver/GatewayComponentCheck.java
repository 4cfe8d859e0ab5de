package io.lumeo.cluster.driver;

import io.lumeo.cluster.network.NodeConnectivityProbe;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.problem.Problem;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;

/// Asks the running gateways for their failed components, which the masters do not know.
public final class GatewayComponentCheck {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final int PARALLELISM = 64;

  private GatewayComponentCheck() {}

  /// Returns one problem for each gateway that has any.
  public static List<Problem> problems(String clusterUuid, List<NodeView> nodes) {
    var probe = new NodeConnectivityProbe(clusterUuid, InstantSource.system(), TIMEOUT);
    try (var threads =
        Executors.newFixedThreadPool(
            PARALLELISM, Thread.ofPlatform().daemon().name("gateway-probe").factory())) {
      var answers =
          nodes.stream()
              .filter(node ->
                  node.role() == PeerIdentity.Role.GATEWAY && node.state() == NodeView.State.UP)
              .map(node -> CompletableFuture.supplyAsync(() -> ask(probe, node), threads))
              .toList();
      return answers.stream().flatMap(answer -> answer.join().stream()).toList();
    }
  }

  private static Optional<Problem> ask(NodeConnectivityProbe probe, NodeView gateway) {
    var faults = probe.failedComponents(gateway.name(), gateway.address());
    return faults.isEmpty()
        ? Optional.empty()
        : Optional.of(ComponentSupervisor.fault(gateway.name(), String.join("; ", faults)));
  }
}
