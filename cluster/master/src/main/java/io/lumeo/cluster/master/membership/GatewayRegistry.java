package io.lumeo.cluster.master.membership;

import io.lumeo.cluster.master.term.TermContext;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// The registry of gateways that have contacted this leader. Gateways store no data, so they are
/// not in the replicated state.
public final class GatewayRegistry {
  private static final Logger LOG = System.getLogger(GatewayRegistry.class.getName());

  private record LastHeartbeat(MasterRequest.GatewayStatus status, long nanos) {}

  private final TermContext term;
  private final Map<String, LastHeartbeat> heartbeats = new TreeMap<>();

  public GatewayRegistry(TermContext term) {
    this.term = term;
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
    return heartbeats.values().stream()
        .map(last ->
            new ClusterStatus.GatewayInfo(
                last.status().node(),
                last.status().address(),
                last.status().host(),
                last.status().uri(),
                !term.hasElapsed(term.timings().suspect(), last.nanos()),
                volumes.getOrDefault(last.status().node(), 0),
                last.status().tls(),
                last.status().s3()))
        .toList();
  }
}
