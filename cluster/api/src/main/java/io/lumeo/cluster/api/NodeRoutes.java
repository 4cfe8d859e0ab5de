package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.http.ApiRoute;
import java.io.IOException;
import java.util.List;

/// Master REST routes for listing, maintaining, decommissioning and removing nodes.
public record NodeRoutes(BlockingClusterClient calls) {
  private static final String NODE = "/api/v1/nodes/{id}";

  /// All nodes.
  ///
  /// @param stale whether the list may be outdated because there is no quorum
  record NodeList(boolean stale, List<NodeResponse> nodes) {}

  /// The progress of a decommission.
  ///
  /// @param done whether the datanode is empty and can be stopped and removed
  /// @param waiting the reasons why replica moves are blocked, cluster-wide
  record DecommissionStatus(
      String nodeId,
      boolean stale,
      boolean decommissioning,
      boolean done,
      int remainingChunks,
      List<ClusterStatus.WaitReason> waiting) {}

  public List<ApiRoute> routes() {
    return List.of(
        SnakeCaseJson.route(
                "GET",
                "/api/v1/nodes",
                "List all masters, datanodes and gateways.",
                NodeList.class,
                _ -> nodes())
            .permitAll(),
        SnakeCaseJson.route(
                "GET",
                NODE + "/status",
                "Get the status of a node.",
                NodeResponse.class,
                request -> NodeResponse.find(calls.status(), request.pathParam("id")))
            .permitAll(),
        SnakeCaseJson.route(
            "POST",
            NODE + "/maintenance",
            "Put a datanode into maintenance. The datanode can be stopped once"
                + " safe_to_stop is true.",
            NodeResponse.class,
            request -> setMode(request.pathParam("id"), NodeMode.MAINTENANCE)),
        SnakeCaseJson.route(
            "DELETE",
            NODE + "/maintenance",
            "Take a datanode out of maintenance.",
            NodeResponse.class,
            request -> endMode(request.pathParam("id"), NodeMode.MAINTENANCE)),
        SnakeCaseJson.route(
            "POST",
            NODE + "/decommission",
            "Start moving all replicas off a datanode.",
            NodeResponse.class,
            request -> setMode(request.pathParam("id"), NodeMode.DECOMMISSIONING)),
        SnakeCaseJson.route(
            "DELETE",
            NODE + "/decommission",
            "Cancel a decommission; completed moves are kept.",
            NodeResponse.class,
            request -> endMode(request.pathParam("id"), NodeMode.DECOMMISSIONING)),
        SnakeCaseJson.route(
                "GET",
                NODE + "/decommission-status",
                "Get the progress of a decommission.",
                DecommissionStatus.class,
                request -> decommission(request.pathParam("id")))
            .permitAll(),
        SnakeCaseJson.route(
            "DELETE",
            NODE,
            "Remove a node. A datanode must be stopped and must not hold the only replica"
                + " of a chunk. A master can be removed only while all other masters are up.",
            NodeResponse.class,
            request -> remove(request.pathParam("id"))));
  }

  private NodeList nodes() throws IOException {
    var status = calls.status();
    return new NodeList(status.stale(), NodeResponse.all(status));
  }

  private NodeResponse setMode(String node, NodeMode mode) throws IOException {
    var _ = datanode(calls.status(), node);
    calls.callLeader(new ClusterAdminRequest.SetMode(node, mode));
    return NodeResponse.find(calls.status(), node);
  }

  /// Ending maintenance must not cancel a decommission.
  private NodeResponse endMode(String node, NodeMode mode) throws IOException {
    var now = datanode(calls.callLeader(new ClusterAdminRequest.GetStatus(false)), node);
    return now.mode() == mode
        ? setMode(node, NodeMode.IN_SERVICE)
        : NodeResponse.find(calls.status(), node);
  }

  private DecommissionStatus decommission(String node) throws IOException {
    var status = calls.status();
    var datanode = datanode(status, node);
    boolean decommissioning = datanode.mode() == NodeMode.DECOMMISSIONING;
    return new DecommissionStatus(
        node,
        status.stale(),
        decommissioning,
        decommissioning && !status.stale() && datanode.remainingExtents() == 0,
        decommissioning ? datanode.remainingExtents() : datanode.extents(),
        status.healing().waiting());
  }

  private NodeResponse remove(String node) throws IOException {
    var known = NodeResponse.find(calls.callLeader(new ClusterAdminRequest.GetStatus(false)), node);
    if (calls.isSelf(known.address())) {
      throw new ClusterException(
          Code.REFUSED,
          "%s cannot revoke its own certificate; send the request to another master"
              .formatted(node));
    }
    calls.callLeader(
        known.role() == PeerIdentity.Role.MASTER
            ? new ClusterAdminRequest.RemoveMaster(node)
            : new ClusterAdminRequest.RemoveNode(node));
    calls.callLeader(new ClusterAdminRequest.Revoke(new PeerIdentity(known.role(), node)));
    return known;
  }

  static ClusterStatus.DatanodeInfo datanode(ClusterStatus status, String node)
      throws ClusterException {
    return status.datanodes().stream()
        .filter(datanode -> datanode.status().node().equals(node))
        .findFirst()
        .orElseThrow(() ->
            new ClusterException(
                Code.NOT_FOUND, "datanode %s does not exist; see /api/v1/nodes".formatted(node)));
  }
}
