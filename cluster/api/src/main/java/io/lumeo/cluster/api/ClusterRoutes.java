package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.Vitals;
import io.lumeo.http.Answer;
import io.lumeo.http.Route;
import io.lumeo.http.Shape;
import io.lumeo.problem.ProblemView;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The routes of a master about the whole cluster: its health, repair and rebalance.
public record ClusterRoutes(ClusterCalls calls) {
  /// How a cluster is.
  enum Condition {
    HEALTHY,
    /// All data can be used, but something is being repaired or needs an operator.
    DEGRADED,
    /// Some data cannot be used, or no master has a majority.
    UNAVAILABLE
  }

  /// The health of a cluster.
  ///
  /// @param asyncWalNodes the datanodes for whose disks a client's flush need not wait
  record Health(Condition status, List<ProblemView> problems, List<String> asyncWalNodes) {}

  /// All of a cluster's state.
  ///
  /// @param stale whether no master had a majority, so that this may be old
  record Status(
      String cluster,
      boolean stale,
      Health health,
      @Nullable String leaderId,
      ClusterStatus.Space space,
      Recovery recovery,
      List<NodeBody> nodes) {}

  /// What is being healed or moved.
  ///
  /// @param whole whether every chunk has all its replicas, and none is known to be damaged
  record Recovery(
      boolean stale,
      boolean whole,
      int chunks,
      int degradedChunks,
      int unavailableChunks,
      int damagedChunks,
      long mendedReplicas,
      boolean rebalancing,
      List<ClusterStatus.Copy> copies,
      List<ClusterStatus.Wait> waiting) {}

  public List<Route> routes() {
    return List.of(
        Route.of(
                "GET",
                "/api/v1/cluster/health",
                "The health of the cluster; with status 503 if it is unavailable.",
                _ -> health())
            .giving(Shape.one(Health.class))
            .open(),
        ApiJson.route(
                "GET",
                "/api/v1/cluster/status",
                "Health, space, recovery and nodes at one moment.",
                Status.class,
                _ -> status())
            .open(),
        ApiJson.route(
                "GET",
                "/api/v1/recovery/status",
                "What is being healed or moved, and why it waits.",
                Recovery.class,
                _ -> recovery(calls.status()))
            .open(),
        ApiJson.route(
            "POST",
            "/api/v1/recovery/start",
            "Has the leader ask all datanodes now what they hold. Repair starts by itself.",
            Recovery.class,
            _ -> recovery(after(new AdminRequest.Scan()))),
        ApiJson.route(
            "POST",
            "/api/v1/rebalance/start",
            "Begins to move replicas until the datanodes are evenly full.",
            Recovery.class,
            _ -> recovery(after(new AdminRequest.Rebalance(true)))),
        ApiJson.route(
            "POST",
            "/api/v1/rebalance/stop",
            "Stops the rebalance; what has been moved stays moved.",
            Recovery.class,
            _ -> recovery(after(new AdminRequest.Rebalance(false)))));
  }

  private ClusterStatus after(AdminRequest<?> request) throws IOException {
    calls.leader(request);
    return calls.status();
  }

  private Answer health() throws IOException {
    var health = health(calls.status());
    return ApiJson.answer(health).withStatus(health.status() == Condition.UNAVAILABLE ? 503 : 200);
  }

  private Status status() throws IOException {
    var status = calls.status();
    return new Status(
        status.uuid(),
        status.stale(),
        health(status),
        status.stale() ? null : status.masters().leader(),
        status.space(),
        recovery(status),
        NodeBody.all(status));
  }

  private static Health health(ClusterStatus status) {
    var condition = Condition.DEGRADED;
    if (status.stale() || status.healing().unavailable() > 0) {
      condition = Condition.UNAVAILABLE;
    } else if (status.isHealthy()) {
      condition = Condition.HEALTHY;
    }
    var async = status.vitals().stream().filter(Vitals::asyncWal).map(Vitals::node).toList();
    return new Health(
        condition, status.publicProblems().stream().map(ProblemView::of).toList(), async);
  }

  private static Recovery recovery(ClusterStatus status) {
    var healing = status.healing();
    return new Recovery(
        status.stale(),
        !status.stale() && healing.degraded() + healing.unavailable() + healing.damaged() == 0,
        healing.extents(),
        healing.degraded(),
        healing.unavailable(),
        healing.damaged(),
        healing.mendedReplicas(),
        healing.rebalancing(),
        healing.copies(),
        healing.waiting());
  }
}
