package io.lumeo.rest.operations;

import static io.lumeo.rest.operations.StorageSystemEndpoints.SYSTEM;

import io.lumeo.cluster.driver.ClusterView;
import io.lumeo.cluster.driver.NodeView;
import io.lumeo.cluster.driver.ScrubView;
import io.lumeo.cluster.driver.TierReport;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubAction;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.status.ClusterTime;
import io.lumeo.cluster.protocol.status.PendingRenewal;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.http.UserRole;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.service.cluster.ClusterService;
import io.lumeo.service.cluster.SelectedCluster;
import io.lumeo.service.server.StorageSystemRegistry;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The REST routes for a cluster's status and nodes. Changes return immediately; the status shows
/// their progress.
record ClusterEndpoints(StorageSystemRegistry systems) implements EndpointGroup {
  private static final String CLUSTER = SYSTEM + "/cluster";
  private static final String NODES = SYSTEM + "/nodes";
  private static final String NODE = NODES + "/{node}";

  /// A request to update a cluster; null fields are unchanged.
  ///
  /// @param rebalancing whether to move replicas until the datanodes are evenly full
  /// @param repairBytesPerSecond the repair rate limit per datanode; 0 for none
  public record ClusterUpdateRequest(
      @Nullable Boolean rebalancing, @Nullable Long repairBytesPerSecond) {}

  /// A request to approve renewals.
  ///
  /// @param ids the requests to approve; empty for all that are not contested
  public record RenewalApprovalRequest(List<String> ids) {}

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of(
                "GET",
                CLUSTER,
                "returns a cluster's nodes, space and repair status",
                call -> ApiResponse.ok(cluster(call).status()))
            .versionedBy("uuid", "rebalancing", "repairBytesPerSecond")
            .produces(HttpBodyType.one(ClusterView.class)),
        ApiRoute.of(
                "PATCH",
                CLUSTER,
                "updates a cluster's rebalance state or repair rate limit",
                this::change)
            .consumes(HttpBodyType.one(ClusterUpdateRequest.class))
            .produces(HttpBodyType.one(ClusterView.class)),
        ApiRoute.of("POST", CLUSTER + "/scan", "recomputes a cluster's space usage", this::scan)
            .produces(HttpBodyType.one(ClusterView.class)),
        ApiRoute.of(
                "GET",
                CLUSTER + "/tiers",
                "returns the space of a cluster's performance tiers, and each volume's share",
                call -> ApiResponse.ok(cluster(call).tiers()))
            .produces(HttpBodyType.one(TierReport.class)),
        ApiRoute.of(
                "GET",
                CLUSTER + "/renewals",
                "lists the nodes with expired certificates that await approval",
                call -> ApiResponse.ok(cluster(call).pendingRenewals()))
            .produces(HttpBodyType.many(PendingRenewal.class)),
        ApiRoute.of(
                "POST",
                CLUSTER + "/approve",
                "approves new certificates for nodes whose certificates have expired",
                call ->
                    ApiResponse.ok(
                        cluster(call)
                            .approveRenewals(call.body(RenewalApprovalRequest.class).ids())))
            .consumes(HttpBodyType.one(RenewalApprovalRequest.class))
            .produces(HttpBodyType.many(PendingRenewal.class))
            .requireRole(UserRole.ADMINISTRATOR),
        ApiRoute.of(
                "POST",
                CLUSTER + "/accept-clock",
                "confirms a cluster's date after a clock jump",
                call -> ApiResponse.ok(cluster(call).acceptClock()))
            .produces(HttpBodyType.one(ClusterTime.class))
            .requireRole(UserRole.ADMINISTRATOR),
        ApiRoute.of(
                "GET",
                NODES,
                "lists the masters, datanodes and gateways",
                call -> ApiResponse.ok(cluster(call).status().nodes()))
            .produces(HttpBodyType.many(NodeView.class)),
        ApiRoute.of(
                "GET",
                NODE,
                "returns a node",
                call -> ApiResponse.ok(cluster(call).status().node(call.pathParam("node"))))
            .versionedBy("name", "role", "mode")
            .produces(HttpBodyType.one(NodeView.class)),
        mode("maintenance", "puts a datanode into maintenance", NodeMode.MAINTENANCE),
        mode("decommission", "decommissions a datanode", NodeMode.DECOMMISSIONING)
            .requireRole(UserRole.ADMINISTRATOR),
        mode("resume", "returns a datanode to service", NodeMode.IN_SERVICE),
        scrub("GET", ScrubAction.NONE, "returns a datanode's scrub progress"),
        scrub("POST", ScrubAction.START, "starts a scrub of a datanode"),
        scrub("DELETE", ScrubAction.STOP, "stops a datanode's scrub"),
        ApiRoute.of("DELETE", NODE, "removes a node from the cluster", this::remove)
            .requireRole(UserRole.ADMINISTRATOR));
  }

  private ApiRoute mode(String verb, String summary, NodeMode mode) {
    return ApiRoute.of(
            "POST",
            NODE + "/" + verb,
            summary,
            call -> ApiResponse.ok(cluster(call).setMode(call.pathParam("node"), mode)))
        .produces(HttpBodyType.one(NodeView.class));
  }

  private ApiRoute scrub(String method, ScrubAction action, String summary) {
    return ApiRoute.of(
            method,
            NODE + "/scrub",
            summary,
            call -> ApiResponse.ok(cluster(call).scrub(call.pathParam("node"), action)))
        .produces(HttpBodyType.one(ScrubView.class));
  }

  private ApiResponse change(RequestContext call) throws IOException {
    var cluster = cluster(call);
    var wanted = call.body(ClusterUpdateRequest.class);
    if (wanted.repairBytesPerSecond() != null) {
      cluster.limitRepair(wanted.repairBytesPerSecond());
    }
    if (wanted.rebalancing() != null) {
      cluster.rebalance(wanted.rebalancing());
    }
    return ApiResponse.ok(cluster.status());
  }

  private ApiResponse scan(RequestContext call) throws IOException {
    return ApiResponse.ok(cluster(call).scan());
  }

  private ApiResponse remove(RequestContext call) throws IOException {
    cluster(call).remove(call.pathParam("node"));

    return ApiResponse.noContent();
  }

  private ClusterService cluster(RequestContext call) throws IOException {
    return new ClusterService(
        SelectedCluster.of(HttpUserInteraction.context(systems, call), call.pathParam("system")));
  }
}
