package io.lumeo.cluster.master.membership;

import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// The gateways that have contacted this leader or an earlier one. A change of a gateway's address
/// or liveness is copied to the replicated state, so that the next leader misses a dead one too.
public final class GatewayRegistry {
  private static final Logger LOG = System.getLogger(GatewayRegistry.class.getName());

  private record LastHeartbeat(MasterRequest.GatewayStatus status, long nanos) {}

  private final LeaderTermContext term;
  private final Map<String, LastHeartbeat> heartbeats = new TreeMap<>();

  private final long startNanos;
  private CompletableFuture<Ack> recording = ClusterFutures.done();

  public GatewayRegistry(LeaderTermContext term) {
    this.term = term;
    startNanos = term.nanos();
  }

  /// Keeps the replicated state current. The log refuses that until every master is upgraded.
  public void startRecording() {
    term.schedulePeriodic(term.timings().heartbeat(), this::recordNextChange);
  }

  private void recordNextChange() {
    if (!recording.isDone()) {
      return;
    }
    for (var gateway : known().values()) {
      if (!gateway.equals(term.state().gateways().get(gateway.node()))) {
        recording = term.commit(new ClusterMetadataCommand.RecordGateway(gateway));
        term.runInBackground(recording);
        return;
      }
    }
  }

  public void onHeartbeat(MasterRequest.GatewayStatus status) {
    boolean embedded = status.uri().isEmpty();
    if (!embedded
        && heartbeats.put(status.node(), new LastHeartbeat(status, term.nanos())) == null) {
      LOG.log(
          Level.INFO, () -> "heartbeat from gateway " + status.node() + " at " + status.address());
    }
  }

  /// Whether a gateway accepts requests. One that is embedded in a CLI command does not.
  public boolean isListening(String node) {
    return heartbeats.containsKey(node);
  }

  /// Removes a gateway and returns whether it was registered. A running gateway registers again
  /// unless it is revoked.
  public boolean remove(String node) {
    return heartbeats.remove(node) != null;
  }

  public List<ClusterStatus.GatewayInfo> list() {
    var volumes = new HashMap<String, Integer>();
    term.state().leases().forEach(holder -> volumes.merge(holder.gateway(), 1, Integer::sum));
    return known().values().stream()
        .map(gateway -> with(gateway, gateway.up(), volumes.getOrDefault(gateway.node(), 0)))
        .toList();
  }

  /// A gateway that was up has the usual time to find this leader, and is left out meanwhile.
  private Map<String, ClusterStatus.GatewayInfo> known() {
    var suspect = term.timings().suspect();
    var known = new TreeMap<String, ClusterStatus.GatewayInfo>();
    for (var recorded : term.state().gateways().values()) {
      if (!recorded.up() || term.hasElapsed(suspect, startNanos)) {
        known.put(recorded.node(), with(recorded, false, 0));
      }
    }
    for (var last : heartbeats.values()) {
      var status = last.status();
      known.put(
          status.node(),
          new ClusterStatus.GatewayInfo(
              status.node(),
              status.address(),
              status.host(),
              status.uri(),
              !term.hasElapsed(suspect, last.nanos()),
              0,
              status.tls(),
              status.s3()));
    }
    return known;
  }

  private static ClusterStatus.GatewayInfo with(
      ClusterStatus.GatewayInfo gateway, boolean up, int volumes) {
    return new ClusterStatus.GatewayInfo(
        gateway.node(),
        gateway.address(),
        gateway.host(),
        gateway.uri(),
        up,
        volumes,
        gateway.tls(),
        gateway.s3());
  }
}
