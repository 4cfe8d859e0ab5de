package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.DatanodeStats;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.problem.ProblemView;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Master REST routes for cluster health, recovery and rebalancing.
public record ClusterRoutes(BlockingClusterClient calls) {
  /// The overall health state of a cluster.
  enum HealthState {
    HEALTHY,
    /// All data is available, but a repair is running or operator action is required.
    DEGRADED,
    /// Some data is unavailable, or the masters have no quorum.
    UNAVAILABLE
  }

  /// The health of a cluster.
  ///
  /// @param asyncWalNodes the datanodes that may acknowledge a flush before it is on disk
  record ClusterHealth(
      HealthState status, List<ProblemView> problems, List<String> asyncWalNodes) {}

  /// The complete status of a cluster.
  ///
  /// @param stale whether it may be outdated because there is no quorum
  record ClusterOverview(
      String cluster,
      boolean stale,
      ClusterHealth health,
      @Nullable String leaderId,
      ClusterStatus.SpaceUsage space,
      RecoveryStatus recovery,
      List<NodeResponse> nodes) {}

  /// The progress of repair and rebalancing.
  ///
  /// @param fullyReplicated whether every chunk has all its replicas and none is known to be
  ///   damaged
  record RecoveryStatus(
      boolean stale,
      boolean fullyReplicated,
      int chunks,
      int degradedChunks,
      int unavailableChunks,
      int damagedChunks,
      long repairedReplicas,
      boolean rebalancing,
      List<ClusterStatus.CopyProgress> copies,
      List<ClusterStatus.WaitReason> waiting) {}

  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of(
                "GET",
                "/api/v1/cluster/health",
                "Get cluster health; returns 503 if the cluster is unavailable.",
                _ -> health())
            .produces(HttpBodyType.one(ClusterHealth.class))
            .permitAll(),
        SnakeCaseJson.route(
                "GET",
                "/api/v1/cluster/status",
                "Get cluster health, space, recovery progress and nodes.",
                ClusterOverview.class,
                _ -> status())
            .permitAll(),
        SnakeCaseJson.route(
                "GET",
                "/api/v1/recovery/status",
                "Get the progress of repair and rebalancing.",
                RecoveryStatus.class,
                _ -> recovery(calls.status()))
            .permitAll(),
        SnakeCaseJson.route(
            "POST",
            "/api/v1/recovery/start",
            "Ask all datanodes to report their replicas. Missing replicas are then"
                + " repaired automatically.",
            RecoveryStatus.class,
            _ -> recovery(statusAfter(new ClusterAdminRequest.ScanSpace()))),
        SnakeCaseJson.route(
            "POST",
            "/api/v1/rebalance/start",
            "Start moving replicas to even out datanode usage.",
            RecoveryStatus.class,
            _ -> recovery(statusAfter(new ClusterAdminRequest.Rebalance(true)))),
        SnakeCaseJson.route(
            "POST",
            "/api/v1/rebalance/stop",
            "Stop rebalancing; completed moves are kept.",
            RecoveryStatus.class,
            _ -> recovery(statusAfter(new ClusterAdminRequest.Rebalance(false)))));
  }

  private ClusterStatus statusAfter(ClusterAdminRequest<?> request) throws IOException {
    calls.callLeader(request);
    return calls.status();
  }

  private ApiResponse health() throws IOException {
    var health = health(calls.status());
    return SnakeCaseJson.response(health)
        .withStatus(health.status() == HealthState.UNAVAILABLE ? 503 : 200);
  }

  private ClusterOverview status() throws IOException {
    var status = calls.status();
    return new ClusterOverview(
        status.uuid(),
        status.stale(),
        health(status),
        status.stale() ? null : status.masters().leader(),
        status.space(),
        recovery(status),
        NodeResponse.all(status));
  }

  private static ClusterHealth health(ClusterStatus status) {
    var condition = HealthState.DEGRADED;
    if (status.stale() || status.healing().unavailable() > 0) {
      condition = HealthState.UNAVAILABLE;
    } else if (status.isHealthy()) {
      condition = HealthState.HEALTHY;
    }
    var async =
        status.datanodeStats().stream()
            .filter(DatanodeStats::asyncWal)
            .map(DatanodeStats::node)
            .toList();
    return new ClusterHealth(
        condition, status.publicProblems().stream().map(ProblemView::of).toList(), async);
  }

  private static RecoveryStatus recovery(ClusterStatus status) {
    var healing = status.healing();
    return new RecoveryStatus(
        status.stale(),
        !status.stale() && healing.degraded() + healing.unavailable() + healing.damaged() == 0,
        healing.extents(),
        healing.degraded(),
        healing.unavailable(),
        healing.damaged(),
        healing.repairedReplicas(),
        healing.rebalancing(),
        healing.copies(),
        healing.waiting());
  }
}
