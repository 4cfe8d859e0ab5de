package io.lumeo.cluster.node;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.network.TlsNetwork;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.Service;
import io.lumeo.cluster.protocol.Software;
import io.lumeo.cluster.protocol.status.ClusterProblems;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.problem.Problem;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// Tracks the software versions of other nodes on a master. It polls the other masters every
/// second, since Raft does not report versions, and all nodes on a status request.
///
/// Confined to the event loop.
final class PeerVersions {
  private static final System.Logger LOG = System.getLogger(PeerVersions.class.getName());
  private static final Duration PERIOD = Duration.ofSeconds(1);

  /// How long a status request waits for live nodes before it uses their last known versions.
  private static final Duration PATIENCE = Duration.ofMillis(300);

  private final EventLoop loop;
  private final TlsNetwork network;
  private final ReplicatedLog log;
  private final Consumer<Throwable> onFatal;
  private final Map<String, Software> byNode = new HashMap<>();

  private record Listed(String address, boolean up) {}

  /// @param onFatal called if the leader runs an incompatible version
  PeerVersions(EventLoop loop, TlsNetwork network, ReplicatedLog log, Consumer<Throwable> onFatal) {
    this.loop = loop;
    this.network = network;
    this.log = log;
    this.onFatal = onFatal;
  }

  void start() {
    loop.schedule(PERIOD, this::start);
    var masters = log.status();
    for (var member : masters.members()) {
      if (member.node().equals(masters.self())) {
        byNode.put(member.node(), Software.CURRENT);
      } else {
        var _ = ask(member.node(), member.address());
      }
    }
  }

  /// The lowest version among the masters. One that never answered is not counted.
  ProtocolVersion ofOldestMaster() {
    return log.status().members().stream()
        .map(member -> byNode.getOrDefault(member.node(), Software.CURRENT).protocol())
        .min(Comparator.naturalOrder())
        .orElse(ProtocolVersion.CURRENT);
  }

  /// Wraps the service to add versions to status responses.
  Service addedTo(Service master) {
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
    var awaited = new ArrayList<CompletableFuture<Done>>();
    nodes.forEach((node, listed) -> {
      var asked = ask(node, listed.address());
      if (listed.up()) {
        awaited.add(asked);
      }
    });
    var answered = CompletableFuture.allOf(awaited.toArray(CompletableFuture<?>[]::new));
    var timer = loop.schedule(PATIENCE, () -> answered.complete(null));
    return answered.thenApply(_ -> {
      timer.cancel();
      byNode.keySet().retainAll(nodes.keySet());
      return withVersions(status);
    });
  }

  private ClusterStatus withVersions(ClusterStatus status) {
    var versions = new ArrayList<ClusterStatus.Version>();
    var problems = new ArrayList<Problem>();
    new TreeMap<>(byNode)
        .forEach((node, software) -> {
          versions.add(new ClusterStatus.Version(node, software));
          software
              .protocol()
              .conflictWith(ProtocolVersion.CURRENT)
              .ifPresent(
                  why -> problems.add(ClusterProblems.protocolConflict(node, software, why)));
        });
    problems.addAll(status.problems());
    return JsonRecordMapper.with(
        status, Map.of("versions", List.copyOf(versions), "problems", List.copyOf(problems)));
  }

  /// Never fails: unreachable nodes are reported elsewhere.
  private CompletableFuture<Done> ask(String node, String address) {
    var asked = new CompletableFuture<Done>();
    loop.when(
        network.greet(address, PERIOD),
        greeting -> {
          learn(node, greeting.software());
          asked.complete(Done.DONE);
        },
        _ -> asked.complete(Done.DONE));
    return asked;
  }

  private void learn(String node, Software software) {
    var before = byNode.put(node, software);
    if (!software.equals(Objects.requireNonNullElse(before, Software.CURRENT))) {
      LOG.log(Level.INFO, "{0} runs {1}", node, software);
    }
    var conflict = software.protocol().conflictWith(ProtocolVersion.CURRENT);
    if (conflict.isPresent() && node.equals(log.status().leader())) {
      onFatal.accept(
          new ClusterException(
              ClusterException.Code.REFUSED,
              "the leader %s runs %s: %s".formatted(node, software, conflict.get())));
    }
  }

  private static Map<String, Listed> nodes(ClusterStatus status) {
    var nodes = new HashMap<String, Listed>();
    var silent = status.masters().silent();
    for (var member : status.masters().members()) {
      nodes.put(member.node(), new Listed(member.address(), !silent.contains(member.node())));
    }
    for (var datanode : status.datanodes()) {
      nodes.put(datanode.status().node(), new Listed(datanode.status().address(), datanode.up()));
    }
    for (var gateway : status.gateways()) {
      nodes.put(gateway.node(), new Listed(gateway.address(), gateway.up()));
    }
    return nodes;
  }
}
