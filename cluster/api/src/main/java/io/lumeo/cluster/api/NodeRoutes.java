package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.http.Route;
import java.io.IOException;
import java.util.List;

/// The routes of a master that list nodes, and take them out of service and out of the cluster.
public record NodeRoutes(ClusterCalls calls) {
  private static final String NODE = "/api/v1/nodes/{id}";

  /// All nodes.
  ///
  /// @param stale whether no master had a majority, so that this may be old
  record Nodes(boolean stale, List<NodeBody> nodes) {}

  /// How far a decommission is.
  ///
  /// @param done whether the datanode holds nothing any more, and can be stopped and removed
  /// @param waiting why copies wait, in the whole cluster
  record Decommission(
      String nodeId,
      boolean stale,
      boolean decommissioning,
      boolean done,
      int remainingChunks,
      List<ClusterStatus.Wait> waiting) {}

  public List<Route> routes() {
    return List.of(
        ApiJson.route(
                "GET",
                "/api/v1/nodes",
                "All masters, datanodes and gateways.",
                Nodes.class,
                _ -> nodes())
            .open(),
        ApiJson.route(
                "GET",
                NODE + "/status",
                "One node.",
                NodeBody.class,
                request -> NodeBody.named(calls.status(), request.segment("id")))
            .open(),
        ApiJson.route(
            "POST",
            NODE + "/maintenance",
            "Lets a datanode be stopped for a while, once it is safe_to_stop.",
            NodeBody.class,
            request -> setMode(request.segment("id"), NodeMode.MAINTENANCE)),
        ApiJson.route(
            "DELETE",
            NODE + "/maintenance",
            "Ends the maintenance.",
            NodeBody.class,
            request -> endMode(request.segment("id"), NodeMode.MAINTENANCE)),
        ApiJson.route(
            "POST",
            NODE + "/decommission",
            "Begins to move all replicas of a datanode to others.",
            NodeBody.class,
            request -> setMode(request.segment("id"), NodeMode.DECOMMISSIONING)),
        ApiJson.route(
            "DELETE",
            NODE + "/decommission",
            "Stops the decommission; what has been moved stays moved.",
            NodeBody.class,
            request -> endMode(request.segment("id"), NodeMode.DECOMMISSIONING)),
        ApiJson.route(
                "GET",
                NODE + "/decommission-status",
                "What is left on a datanode, and why it waits.",
                Decommission.class,
                request -> decommission(request.segment("id")))
            .open(),
        ApiJson.route(
            "DELETE",
            NODE,
            "Removes a node. Refused for a datanode that runs or has the only copy of anything, and for a master while another is away.",
            NodeBody.class,
            request -> remove(request.segment("id"))));
  }

  private Nodes nodes() throws IOException {
    var status = calls.status();
    return new Nodes(status.stale(), NodeBody.all(status));
  }

  private NodeBody setMode(String node, NodeMode mode) throws IOException {
    var _ = datanode(calls.status(), node);
    calls.leader(new AdminRequest.SetMode(node, mode));
    return NodeBody.named(calls.status(), node);
  }

  /// To end a maintenance must not end a decommission.
  private NodeBody endMode(String node, NodeMode mode) throws IOException {
    var now = datanode(calls.leader(new AdminRequest.Status(false)), node);
    return now.mode() == mode
        ? setMode(node, NodeMode.IN_SERVICE)
        : NodeBody.named(calls.status(), node);
  }

  private Decommission decommission(String node) throws IOException {
    var status = calls.status();
    var datanode = datanode(status, node);
    boolean decommissioning = datanode.mode() == NodeMode.DECOMMISSIONING;
    return new Decommission(
        node,
        status.stale(),
        decommissioning,
        decommissioning && !status.stale() && datanode.remainingExtents() == 0,
        decommissioning ? datanode.remainingExtents() : datanode.extents(),
        status.healing().waiting());
  }

  private NodeBody remove(String node) throws IOException {
    var known = NodeBody.named(calls.leader(new AdminRequest.Status(false)), node);
    if (calls.isSelf(known.address())) {
      throw new ClusterException(
          Code.REFUSED,
          "%s cannot revoke its own certificate; ask another master to remove it".formatted(node));
    }
    calls.leader(
        known.role() == Peer.Role.MASTER
            ? new AdminRequest.RemoveMaster(node)
            : new AdminRequest.RemoveNode(node));
    calls.leader(new AdminRequest.Revoke(new Peer(known.role(), node)));
    return known;
  }

  static ClusterStatus.Datanode datanode(ClusterStatus status, String node)
      throws ClusterException {
    return status.datanodes().stream()
        .filter(datanode -> datanode.status().node().equals(node))
        .findFirst()
        .orElseThrow(() ->
            new ClusterException(
                Code.NOT_FOUND,
                "there is no datanode %s; /api/v1/nodes lists them".formatted(node)));
  }
}
