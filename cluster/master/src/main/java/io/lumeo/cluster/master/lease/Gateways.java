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

/// The gateways that this leader has heard from. They hold no data, so the state does not list
/// them.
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

  /// Whether it is expected to answer requests. The private gateway of a command is not.
  boolean listens(String node) {
    return heard.containsKey(node);
  }

  /// Whether there was such a gateway. One that still runs is listed again, unless it is revoked.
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
