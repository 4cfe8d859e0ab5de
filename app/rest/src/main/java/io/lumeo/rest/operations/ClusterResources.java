package io.lumeo.rest.operations;

import static io.lumeo.rest.operations.SystemResources.SYSTEM;

import io.lumeo.cluster.driver.ClusterView;
import io.lumeo.cluster.driver.NodeView;
import io.lumeo.cluster.driver.ScrubView;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubAction;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.http.Answer;
import io.lumeo.http.Call;
import io.lumeo.http.Role;
import io.lumeo.http.Route;
import io.lumeo.http.Shape;
import io.lumeo.rest.ResourceGroup;
import io.lumeo.service.cluster.ChosenCluster;
import io.lumeo.service.cluster.ClusterService;
import io.lumeo.service.server.ServedSystems;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The REST routes for a cluster's status and nodes. Changes return immediately; the status shows
/// their progress.
record ClusterResources(ServedSystems systems) implements ResourceGroup {
  private static final String CLUSTER = SYSTEM + "/cluster";
  private static final String NODES = SYSTEM + "/nodes";
  private static final String NODE = NODES + "/{node}";

  /// A request to update a cluster; null fields are unchanged.
  ///
  /// @param rebalancing whether to move replicas until the datanodes are evenly full
  /// @param repairBytesPerSecond the repair rate limit per datanode; 0 for none
  public record ClusterChange(@Nullable Boolean rebalancing, @Nullable Long repairBytesPerSecond) {}

  @Override
  public List<Route> routes() {
    return List.of(
        Route.of(
                "GET",
                CLUSTER,
                "returns a cluster's nodes, space and repair status",
                call -> Answer.ok(cluster(call).status()))
            .versionedBy("uuid", "rebalancing", "repairBytesPerSecond")
            .giving(Shape.one(ClusterView.class)),
        Route.of("PATCH", CLUSTER, "starts or stops a rebalance, or limits repair", this::change)
            .taking(Shape.one(ClusterChange.class))
            .giving(Shape.one(ClusterView.class)),
        Route.of("POST", CLUSTER + "/scan", "recomputes a cluster's space usage", this::scan)
            .giving(Shape.one(ClusterView.class)),
        Route.of(
                "GET",
                NODES,
                "lists the masters, datanodes and gateways",
                call -> Answer.ok(cluster(call).status().nodes()))
            .giving(Shape.many(NodeView.class)),
        Route.of(
                "GET",
                NODE,
                "returns a node",
                call -> Answer.ok(cluster(call).status().node(call.segment("node"))))
            .versionedBy("name", "role", "mode")
            .giving(Shape.one(NodeView.class)),
        mode("maintenance", "puts a datanode into maintenance", NodeMode.MAINTENANCE),
        mode("decommission", "decommissions a datanode", NodeMode.DECOMMISSIONING)
            .needs(Role.ADMINISTRATOR),
        mode("resume", "returns a datanode to service", NodeMode.IN_SERVICE),
        scrub("GET", ScrubAction.NONE, "returns a datanode's scrub progress"),
        scrub("POST", ScrubAction.START, "starts a scrub of a datanode"),
        scrub("DELETE", ScrubAction.STOP, "stops a datanode's scrub"),
        Route.of("DELETE", NODE, "removes a node from the cluster", this::remove)
            .needs(Role.ADMINISTRATOR));
  }

  private Route mode(String verb, String summary, NodeMode mode) {
    return Route.of(
            "POST",
            NODE + "/" + verb,
            summary,
            call -> Answer.ok(cluster(call).setMode(call.segment("node"), mode)))
        .giving(Shape.one(NodeView.class));
  }

  private Route scrub(String method, ScrubAction action, String summary) {
    return Route.of(
            method,
            NODE + "/scrub",
            summary,
            call -> Answer.ok(cluster(call).scrub(call.segment("node"), action)))
        .giving(Shape.one(ScrubView.class));
  }

  private Answer change(Call call) throws StorageFailure, IOException {
    var cluster = cluster(call);
    var wanted = call.body(ClusterChange.class);
    if (wanted.repairBytesPerSecond() != null) {
      cluster.limitRepair(wanted.repairBytesPerSecond());
    }
    if (wanted.rebalancing() != null) {
      cluster.rebalance(wanted.rebalancing());
    }
    return Answer.ok(cluster.status());
  }

  private Answer scan(Call call) throws StorageFailure, IOException {
    return Answer.ok(cluster(call).scan());
  }

  private Answer remove(Call call) throws StorageFailure, IOException {
    cluster(call).remove(call.segment("node"));

    return Answer.nothing();
  }

  private ClusterService cluster(Call call) throws StorageFailure, IOException {
    return new ClusterService(
        ChosenCluster.of(CallRequester.context(systems, call), call.segment("system")));
  }
}
