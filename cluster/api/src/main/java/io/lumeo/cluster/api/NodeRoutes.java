package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.http.ApiRoute;
import java.io.IOException;
import java.util.List;

/// Master REST routes for listing, maintaining, decommissioning and removing nodes.
public record NodeRoutes(ClusterCalls calls) {
  private static final String NODE = "/api/v1/nodes/{id}";

  /// All nodes.
  ///
  /// @param stale whether the list may be outdated because there is no quorum
  record Nodes(boolean stale, List<NodeBody> nodes) {}

  /// The progress of a decommission.
  ///
  /// @param done whether the datanode is empty and can be stopped and removed
  /// @param waiting the reasons why replica moves are blocked, cluster-wide
  record Decommission(
      String nodeId,
      boolean stale,
      boolean decommissioning,
      boolean done,
      int remainingChunks,
      List<ClusterStatus.Wait> waiting) {}

  public List<ApiRoute> routes() {
    return List.of(
        ApiJson.route(
                "GET",
                "/api/v1/nodes",
                "List all masters, datanodes and gateways.",
                Nodes.class,
                _ -> nodes())
            .permitAll(),
        ApiJson.route(
                "GET",
                NODE + "/status",
                "Get the status of a node.",
                NodeBody.class,
                request -> NodeBody.named(calls.status(), request.pathParam("id")))
            .permitAll(),
        ApiJson.route(
            "POST",
            NODE + "/maintenance",
            "Put a datanode into maintenance; stop it once safe_to_stop is true.",
            NodeBody.class,
            request -> setMode(request.pathParam("id"), NodeMode.MAINTENANCE)),
        ApiJson.route(
            "DELETE",
            NODE + "/maintenance",
            "Take a datanode out of maintenance.",
            NodeBody.class,
            request -> endMode(request.pathParam("id"), NodeMode.MAINTENANCE)),
        ApiJson.route(
            "POST",
            NODE + "/decommission",
            "Start moving all replicas off a datanode.",
            NodeBody.class,
            request -> setMode(request.pathParam("id"), NodeMode.DECOMMISSIONING)),
        ApiJson.route(
            "DELETE",
            NODE + "/decommission",
            "Cancel a decommission; completed moves are kept.",
            NodeBody.class,
            request -> endMode(request.pathParam("id"), NodeMode.DECOMMISSIONING)),
        ApiJson.route(
                "GET",
                NODE + "/decommission-status",
                "Get the progress of a decommission.",
                Decommission.class,
                request -> decommission(request.pathParam("id")))
            .permitAll(),
        ApiJson.route(
            "DELETE",
            NODE,
            "Remove a node. Fails for a datanode that is running or holds the only replica"
                + " of a chunk, and for a master while another master is down.",
            NodeBody.class,
            request -> remove(request.pathParam("id"))));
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

  /// Ending maintenance must not cancel a decommission.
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
          "%s cannot revoke its own certificate; send the request to another master".formatted(node));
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
                "datanode %s does not exist; see /api/v1/nodes".formatted(node)));
  }
}
