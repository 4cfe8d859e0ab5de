package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The REST representation of a node.
///
/// @param datanode null for other roles
record NodeBody(
    String nodeId,
    Peer.Role role,
    String address,
    State status,
    boolean leader,
    @Nullable Storage datanode) {
  /// Whether a node is reachable. Only the leader knows this.
  enum State {
    UP,
    DOWN,
    UNKNOWN
  }

  /// Datanode-specific fields.
  ///
  /// @param safeToStop whether every chunk has a current replica on another live datanode
  record Storage(
      NodeMode mode,
      boolean safeToStop,
      boolean asyncWal,
      String host,
      String zone,
      int chunkCount,
      ClusterStatus.Space space,
      List<DatanodeStatus.Disk> disks) {}

  static List<NodeBody> all(ClusterStatus status) {
    var nodes = new ArrayList<NodeBody>();
    var masters = status.masters();
    for (var master : masters.members()) {
      var state = state(status, !masters.silent().contains(master.node()));
      boolean leads = !status.stale() && master.node().equals(masters.leader());
      nodes.add(
          new NodeBody(master.node(), Peer.Role.MASTER, master.address(), state, leads, null));
    }
    status.datanodes().forEach(datanode -> nodes.add(of(status, datanode)));
    for (var gateway : status.gateways()) {
      var state = state(status, gateway.up());
      nodes.add(
          new NodeBody(gateway.node(), Peer.Role.GATEWAY, gateway.address(), state, false, null));
    }
    return nodes;
  }

  static NodeBody named(ClusterStatus status, String node) throws ClusterException {
    return all(status).stream()
        .filter(each -> each.nodeId().equals(node))
        .findFirst()
        .orElseThrow(() ->
            new ClusterException(
                ClusterException.Code.NOT_FOUND,
                "node %s does not exist; see /api/v1/nodes".formatted(node)));
  }

  private static NodeBody of(ClusterStatus cluster, ClusterStatus.Datanode datanode) {
    var told = datanode.status();
    var storage =
        new Storage(
            datanode.mode(),
            !cluster.stale() && datanode.safeToStop(),
            cluster.hasAsyncWal(told.node()),
            told.host(),
            told.zone(),
            datanode.extents(),
            datanode.space(),
            told.disks());
    var state = state(cluster, datanode.up());
    return new NodeBody(told.node(), Peer.Role.DATANODE, told.address(), state, false, storage);
  }

  private static State state(ClusterStatus cluster, boolean up) {
    return cluster.stale() ? State.UNKNOWN : up ? State.UP : State.DOWN;
  }
}
