package io.lumeo.cluster.master.lease;

import io.lumeo.cluster.master.leader.Term;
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
public final class Gateways {
  private static final Logger LOG = System.getLogger(Gateways.class.getName());

  private record Heard(MasterRequest.GatewayStatus status, long nanos) {}

  private final Term term;
  private final Map<String, Heard> heard = new TreeMap<>();

  public Gateways(Term term) {
    this.term = term;
  }

  public void heartbeat(MasterRequest.GatewayStatus status) {
    boolean ofACommand = status.uri().isEmpty();
    if (!ofACommand && heard.put(status.node(), new Heard(status, term.nanos())) == null) {
      LOG.log(
          Level.INFO, () -> "heartbeat from gateway " + status.node() + " at " + status.address());
    }
  }

  /// Whether a gateway accepts requests. One that is embedded in a CLI command does not.
  boolean listens(String node) {
    return heard.containsKey(node);
  }

  /// Removes a gateway and returns whether it was registered. A running gateway registers again
  /// unless it is revoked.
  public boolean forget(String node) {
    return heard.remove(node) != null;
  }

  public List<ClusterStatus.Gateway> list() {
    var volumes = new HashMap<String, Integer>();
    term.state().leases().forEach(holder -> volumes.merge(holder.gateway(), 1, Integer::sum));
    return heard.values().stream()
        .map(last ->
            new ClusterStatus.Gateway(
                last.status().node(),
                last.status().address(),
                last.status().host(),
                last.status().uri(),
                !term.hasPassed(term.timings().suspect(), last.nanos()),
                volumes.getOrDefault(last.status().node(), 0)))
        .toList();
  }
}
