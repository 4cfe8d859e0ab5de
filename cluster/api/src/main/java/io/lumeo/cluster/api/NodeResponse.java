package io.lumeo.cluster.api;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The REST representation of a node.
///
/// @param datanode null for other roles
record NodeResponse(
    String nodeId,
    PeerIdentity.Role role,
    String address,
    State status,
    boolean leader,
    @Nullable DatanodeDetails datanode) {
  /// Whether a node is reachable. Only the leader knows this.
  enum State {
    UP,
    DOWN,
    UNKNOWN
  }

  /// Datanode-specific fields.
  ///
  /// @param safeToStop whether every chunk has enough current replicas on other live datanodes
  /// @param throttled whether writers have waited for a demotion from its performance tier within
  ///   the last minute
  record DatanodeDetails(
      NodeMode mode,
      boolean safeToStop,
      boolean asyncWal,
      String host,
      String zone,
      int chunkCount,
      ClusterStatus.SpaceUsage space,
      List<DatanodeStatus.DiskStatus> disks,
      @JsonInclude(NON_NULL) DatanodeStatus.@Nullable TierUsage performanceTier,
      boolean throttled) {}

  static List<NodeResponse> all(ClusterStatus status) {
    var nodes = new ArrayList<NodeResponse>();
    var masters = status.masters();
    for (var master : masters.members()) {
      var state = state(status, !masters.silent().contains(master.node()));
      boolean isLeader = !status.stale() && master.node().equals(masters.leader());
      nodes.add(
          new NodeResponse(
              master.node(), PeerIdentity.Role.MASTER, master.address(), state, isLeader, null));
    }
    status.datanodes().forEach(datanode -> nodes.add(of(status, datanode)));
    for (var gateway : status.gateways()) {
      var state = state(status, gateway.up());
      nodes.add(
          new NodeResponse(
              gateway.node(), PeerIdentity.Role.GATEWAY, gateway.address(), state, false, null));
    }
    return nodes;
  }

  static NodeResponse find(ClusterStatus status, String node) throws ClusterException {
    return all(status).stream()
        .filter(each -> each.nodeId().equals(node))
        .findFirst()
        .orElseThrow(() ->
            new ClusterException(
                ClusterException.Code.NOT_FOUND,
                "node %s does not exist; see /api/v1/nodes".formatted(node)));
  }

  private static NodeResponse of(ClusterStatus cluster, ClusterStatus.DatanodeInfo datanode) {
    var reported = datanode.status();
    var storage =
        new DatanodeDetails(
            datanode.mode(),
            !cluster.stale() && datanode.safeToStop(),
            cluster.hasAsyncWal(reported.node()),
            reported.host(),
            reported.zone(),
            datanode.extents(),
            datanode.space(),
            reported.disks(),
            reported.tier().orElse(null),
            cluster.isThrottled(reported.node()));
    var state = state(cluster, datanode.up());
    return new NodeResponse(
        reported.node(), PeerIdentity.Role.DATANODE, reported.address(), state, false, storage);
  }

  private static State state(ClusterStatus cluster, boolean up) {
    return cluster.stale() ? State.UNKNOWN : up ? State.UP : State.DOWN;
  }
}
