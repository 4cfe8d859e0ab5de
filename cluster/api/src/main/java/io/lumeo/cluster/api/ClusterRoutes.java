package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.Vitals;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.BodyType;
import io.lumeo.problem.ProblemView;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Master REST routes for cluster health, recovery and rebalancing.
public record ClusterRoutes(ClusterCalls calls) {
  /// The overall health state of a cluster.
  enum Condition {
    HEALTHY,
    /// All data is available, but a repair is running or operator action is required.
    DEGRADED,
    /// Some data is unavailable, or the masters have no quorum.
    UNAVAILABLE
  }

  /// The health of a cluster.
  ///
  /// @param asyncWalNodes the datanodes that may acknowledge a flush before it is on disk
  record Health(Condition status, List<ProblemView> problems, List<String> asyncWalNodes) {}

  /// The complete status of a cluster.
  ///
  /// @param stale whether it may be outdated because there is no quorum
  record Status(
      String cluster,
      boolean stale,
      Health health,
      @Nullable String leaderId,
      ClusterStatus.Space space,
      Recovery recovery,
      List<NodeBody> nodes) {}

  /// The progress of repair and rebalancing.
  ///
  /// @param whole whether every chunk has all its replicas and none is known to be damaged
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

  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of(
                "GET",
                "/api/v1/cluster/health",
                "Get cluster health; returns 503 if the cluster is unavailable.",
                _ -> health())
            .produces(BodyType.one(Health.class))
            .permitAll(),
        ApiJson.route(
                "GET",
                "/api/v1/cluster/status",
                "Get cluster health, space, recovery progress and nodes.",
                Status.class,
                _ -> status())
            .permitAll(),
        ApiJson.route(
                "GET",
                "/api/v1/recovery/status",
                "Get the progress of repair and rebalancing.",
                Recovery.class,
                _ -> recovery(calls.status()))
            .permitAll(),
        ApiJson.route(
            "POST",
            "/api/v1/recovery/start",
            "Request replica reports from all datanodes; repair starts automatically.",
            Recovery.class,
            _ -> recovery(after(new AdminRequest.Scan()))),
        ApiJson.route(
            "POST",
            "/api/v1/rebalance/start",
            "Start moving replicas to even out datanode usage.",
            Recovery.class,
            _ -> recovery(after(new AdminRequest.Rebalance(true)))),
        ApiJson.route(
            "POST",
            "/api/v1/rebalance/stop",
            "Stop rebalancing; completed moves are kept.",
            Recovery.class,
            _ -> recovery(after(new AdminRequest.Rebalance(false)))));
  }

  private ClusterStatus after(AdminRequest<?> request) throws IOException {
    calls.leader(request);
    return calls.status();
  }

  private ApiResponse health() throws IOException {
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
