package io.lumeo.cluster.driver;

import io.lumeo.cluster.network.NodeConnectivityProbe;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;

/// Concurrently probes the nodes that the masters cannot reach, to determine the cause.
final class UnreachableNodeProber {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /// If more nodes are unreachable, a sample is enough to find the cause.
  private static final int MAX_NODES = 16;

  private UnreachableNodeProber() {}

  /// Returns the causes found, by node name. Blocks for a few seconds at most.
  static Map<String, String> probe(ClusterStatus status) {
    var probe = new NodeConnectivityProbe(status.uuid(), InstantSource.system(), TIMEOUT);
    var reasons = new ConcurrentSkipListMap<String, String>();
    NodeView.all(status).stream()
        .filter(node -> isUnreachable(node, status))
        .limit(MAX_NODES)
        .map(node ->
            CompletableFuture.runAsync(
                () ->
                    probe
                        .diagnose(node.name(), node.address())
                        .ifPresent(reason -> reasons.put(node.name(), reason)),
                Thread.ofPlatform().daemon().name("node-probe")::start))
        .toList()
        .forEach(CompletableFuture::join);
    return new TreeMap<>(reasons);
  }

  /// A datanode that responds to probes stays up without heartbeats, but then has no stats.
  private static boolean isUnreachable(NodeView node, ClusterStatus status) {
    if (status.stale()) {
      return node.role() == PeerIdentity.Role.MASTER && node.state() != NodeView.State.UP;
    }
    return node.state() == NodeView.State.DOWN
        || (status.haltReason().isEmpty()
            && node.mode() == NodeMode.IN_SERVICE
            && status.datanodeStats(node.name()).isEmpty());
  }
}
