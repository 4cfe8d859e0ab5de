package io.lumeo.cluster.driver;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.ProblemView;
import io.lumeo.storage.PoolSpace;
import io.lumeo.storage.health.HealthStatus;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The cluster status for the CLI and REST API. Sizes are in bytes; those in `space` are raw and
/// include all replicas.
///
/// @param stale whether it may be outdated because there is no quorum
/// @param healthReason empty if healthy
/// @param problems problems that require action, most urgent first, with remedies
/// @param alertCodes by the code of each problem, the code of the alert that it raises if it lasts
/// @param notes information that does not affect health
/// @param leader the current leader, or null
/// @param repairBytesPerSecond the repair bandwidth limit per target datanode; 0 for no limit
/// @param poolSpace the same as in the list of pools
/// @param space the raw space
public record ClusterView(
    String uuid,
    boolean stale,
    HealthStatus.State health,
    String healthReason,
    List<ProblemView> problems,
    Map<String, ProblemCode> alertCodes,
    List<ProblemView> notes,
    @Nullable String leader,
    long term,
    boolean rebalancing,
    long repairBytesPerSecond,
    PoolSpace poolSpace,
    ClusterUsableSpace usable,
    ClusterStatus.SpaceUsage space,
    RepairSummary healing,
    List<NodeView> nodes) {
  /// The repair status.
  ///
  /// @param degraded under-replicated extents
  /// @param unavailable extents with no available replica
  /// @param repairedReplicas damaged replicas that this leader has repaired
  /// @param waiting the reasons why repair, decommissioning or rebalancing is blocked
  public record RepairSummary(
      int extents,
      int degraded,
      int unavailable,
      int damaged,
      long repairedReplicas,
      List<ClusterStatus.CopyProgress> copies,
      List<ClusterStatus.WaitReason> waiting) {}

  static ClusterView of(ClusterStatus status) {
    var health = ClusterHealthCheck.of(status).health();
    var healing = status.healing();
    return new ClusterView(
        status.uuid(),
        status.stale(),
        health.state(),
        health.message(),
        status.actionRequired().stream().map(ProblemView::of).toList(),
        alertCodes(status),
        status.informationalProblems().stream().map(ProblemView::of).toList(),
        status.stale() ? null : status.masters().leader(),
        status.masters().term(),
        healing.rebalancing(),
        healing.bytesPerSecond(),
        ClusterUsableSpace.ofPool(status).space(),
        ClusterUsableSpace.of(status),
        status.space(),
        new RepairSummary(
            healing.extents(),
            healing.degraded(),
            healing.unavailable(),
            healing.damaged(),
            healing.repairedReplicas(),
            healing.copies(),
            healing.waiting()),
        NodeView.all(status));
  }

  private static Map<String, ProblemCode> alertCodes(ClusterStatus status) {
    var codes = new TreeMap<String, ProblemCode>();
    status
        .actionRequired()
        .forEach(it -> codes.put(it.code().id(), StatusAlertMapper.alertOf(it).code()));
    return codes;
  }

  /// The node of that name.
  ///
  /// @throws StorageException.NotFound if there is none
  public NodeView node(String name) throws StorageException.NotFound {
    return nodes.stream()
        .filter(node -> node.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new StorageException.NotFound(
                "node '%s' does not exist; known nodes: %s"
                    .formatted(
                        HumanFormat.sanitize(name),
                        String.join(", ", nodes.stream().map(NodeView::name).toList()))));
  }
}
