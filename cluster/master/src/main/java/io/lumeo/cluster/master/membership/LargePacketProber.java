package io.lumeo.cluster.master.membership;

import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.GatewayRequest;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.problem.Problem;
import java.lang.foreign.MemorySegment;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/// Detects nodes whose heartbeats arrive while large packets do not, as with a wrong MTU on a port.
/// It probes one datanode or gateway per second, and keeps probing those that fail.
///
/// Probes use the bulk connection, because a lost packet blocks a TCP connection for good. Confined
/// to the event loop.
public final class LargePacketProber {

  private static final int THRESHOLD = 3;

  private record Target(String address, ClusterRequest<DatanodeRequest.DataReply> echo) {}

  private final LeaderTermContext term;
  private final FailureDetector detector;
  private final Supplier<List<ClusterStatus.GatewayInfo>> gateways;
  private final Map<String, Integer> failures = new TreeMap<>();
  private final Set<String> probing = new HashSet<>();

  /// 16 KiB with standard blocks, which exceeds a jumbo frame.
  private final MemorySegment payload;

  private String lastProbed = "";

  public LargePacketProber(
      LeaderTermContext term,
      FailureDetector detector,
      Supplier<List<ClusterStatus.GatewayInfo>> gateways) {
    this.term = term;
    this.detector = detector;
    this.gateways = gateways;
    this.payload = MemorySegment.ofArray(new byte[term.state().geometry().blockBytes() / 16]);
    term.schedulePeriodic(term.timings().heartbeat().multipliedBy(2), this::probeNext);
  }

  public List<Problem> problems() {
    return failures.entrySet().stream()
        .filter(entry -> entry.getValue() >= THRESHOLD)
        .map(entry ->
            ClusterProblemFactory.largePacketsDropped(entry.getKey(), term.log().status().self()))
        .toList();
  }

  private void probeNext() {
    var targets = nodesWithHeartbeats();
    failures.keySet().retainAll(targets.keySet());
    if (!targets.isEmpty()) {
      lastProbed = Objects.requireNonNullElse(targets.higherKey(lastProbed), targets.firstKey());
    }
    targets.forEach((node, target) -> {
      if ((node.equals(lastProbed) || failures.containsKey(node)) && probing.add(node)) {
        probe(node, target);
      }
    });
  }

  private NavigableMap<String, Target> nodesWithHeartbeats() {
    var targets = new TreeMap<String, Target>();
    for (var node : term.state().nodes()) {
      if (node.up() && !detector.isSuspected(node.id())) {
        targets.put(node.id(), new Target(node.address(), new DatanodeRequest.Echo(payload)));
      }
    }
    for (var gateway : gateways.get()) {
      if (gateway.up()) {
        targets.put(
            gateway.node(), new Target(gateway.address(), new GatewayRequest.Echo(payload)));
      }
    }
    return targets;
  }

  /// A rejection is an answer too. A broken connection proves nothing.
  private void probe(String node, Target target) {
    var timeout = term.timings().suspect();
    long sentNanos = term.nanos();
    term.onComplete(
        term.callBulk(target.address(), target.echo(), timeout),
        _ -> onResult(node, true),
        failure -> {
          if (failure.code() != ClusterException.Code.UNREACHABLE
              || term.hasElapsed(timeout, sentNanos)) {
            onResult(node, failure.code() != ClusterException.Code.UNREACHABLE);
          } else {
            probing.remove(node);
          }
        });
  }

  private void onResult(String node, boolean answered) {
    probing.remove(node);
    if (answered) {
      failures.remove(node);
    } else {
      failures.merge(node, 1, Integer::sum);
    }
  }
}
