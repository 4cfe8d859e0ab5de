package io.lumeo.cluster.node;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.network.TlsRpcTransport;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.SoftwareVersion;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.problem.Problem;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// Tracks the software versions of other nodes on a master. It polls the other masters every
/// second, since Raft does not report versions, and all nodes on a status request.
///
/// Confined to the event loop.
final class PeerVersionTracker {
  private static final System.Logger LOG = System.getLogger(PeerVersionTracker.class.getName());
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  /// How long a status request waits for live nodes before it uses their last known versions.
  private static final Duration STATUS_TIMEOUT = Duration.ofMillis(300);

  private final EventLoop loop;
  private final TlsRpcTransport network;
  private final ReplicatedLog log;
  private final Consumer<Throwable> onFatal;
  private final Map<String, SoftwareVersion> byNode = new HashMap<>();

  private record NodeAddress(String address, boolean up) {}

  /// @param onFatal called if the leader runs an incompatible version
  PeerVersionTracker(
      EventLoop loop, TlsRpcTransport network, ReplicatedLog log, Consumer<Throwable> onFatal) {
    this.loop = loop;
    this.network = network;
    this.log = log;
    this.onFatal = onFatal;
  }

  void start() {
    loop.schedule(POLL_INTERVAL, this::start);
    var masters = log.status();
    for (var member : masters.members()) {
      if (member.node().equals(masters.self())) {
        byNode.put(member.node(), SoftwareVersion.CURRENT);
      } else {
        var _ = queryVersion(member.node(), member.address());
      }
    }
  }

  /// The lowest version among the masters. One that has not answered may run the previous one.
  ProtocolVersion minMasterVersion() {
    return log.status().members().stream()
        .map(member ->
            Optional.ofNullable(byNode.get(member.node()))
                .map(SoftwareVersion::protocol)
                .orElse(ProtocolVersion.PREVIOUS))
        .min(Comparator.naturalOrder())
        .orElse(ProtocolVersion.PREVIOUS);
  }

  /// Wraps the service to add versions to status responses.
  RpcHandler wrap(RpcHandler master) {
    return (from, request) ->
        master
            .handle(from, request)
            .thenCompose(reply ->
                reply instanceof ClusterStatus status && !status.stale()
                    ? complete(status)
                    : completedFuture(reply));
  }

  private CompletableFuture<Record> complete(ClusterStatus status) {
    var nodes = nodes(status);
    var awaited = new ArrayList<CompletableFuture<Ack>>();
    nodes.forEach((node, listed) -> {
      var query = queryVersion(node, listed.address());
      if (listed.up()) {
        awaited.add(query);
      }
    });
    var allDone = CompletableFuture.allOf(awaited.toArray(CompletableFuture<?>[]::new));
    var timer = loop.schedule(STATUS_TIMEOUT, () -> allDone.complete(null));
    return allDone.thenApply(_ -> {
      timer.cancel();
      byNode.keySet().retainAll(nodes.keySet());
      return withVersions(status);
    });
  }

  private ClusterStatus withVersions(ClusterStatus status) {
    var versions = new ArrayList<ClusterStatus.NodeVersion>();
    var problems = new ArrayList<Problem>();
    new TreeMap<>(byNode)
        .forEach((node, software) -> {
          versions.add(new ClusterStatus.NodeVersion(node, software));
          software
              .protocol()
              .conflictWith(ProtocolVersion.CURRENT)
              .ifPresent(reason ->
                  problems.add(ClusterProblemFactory.protocolConflict(node, software, reason)));
        });
    problems.addAll(status.problems());
    return status.withVersions(List.copyOf(versions)).withProblems(List.copyOf(problems));
  }

  /// Never fails: unreachable nodes are reported elsewhere.
  private CompletableFuture<Ack> queryVersion(String node, String address) {
    var query = new CompletableFuture<Ack>();
    loop.onComplete(
        network.handshake(address, POLL_INTERVAL),
        handshake -> {
          recordVersion(node, handshake.software());
          query.complete(Ack.OK);
        },
        _ -> query.complete(Ack.OK));
    return query;
  }

  private void recordVersion(String node, SoftwareVersion software) {
    var before = byNode.put(node, software);
    if (!software.equals(Objects.requireNonNullElse(before, SoftwareVersion.CURRENT))) {
      LOG.log(Level.INFO, "node {0} runs version {1}", node, software);
    }
    var conflict = software.protocol().conflictWith(ProtocolVersion.CURRENT);
    if (conflict.isPresent() && node.equals(log.status().leader())) {
      onFatal.accept(
          new ClusterException(
              ClusterException.Code.REFUSED,
              "the leader %s runs %s: %s".formatted(node, software, conflict.get())));
    }
  }

  private static Map<String, NodeAddress> nodes(ClusterStatus status) {
    var nodes = new HashMap<String, NodeAddress>();
    var silent = status.masters().silent();
    for (var member : status.masters().members()) {
      nodes.put(member.node(), new NodeAddress(member.address(), !silent.contains(member.node())));
    }
    for (var datanode : status.datanodes()) {
      nodes.put(
          datanode.status().node(), new NodeAddress(datanode.status().address(), datanode.up()));
    }
    for (var gateway : status.gateways()) {
      nodes.put(gateway.node(), new NodeAddress(gateway.address(), gateway.up()));
    }
    return nodes;
  }
}
