package io.lumeo.cluster.driver;

import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.common.text.Words;
import io.lumeo.problem.ProblemView;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.health.Health;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The state of a cluster, for commands and REST. Sizes are bytes; those of `space` are raw, over
/// all replicas.
///
/// @param stale whether no master has a majority, so that all of this may be old
/// @param healthReason what is wrong, or empty
/// @param problems what needs an operator, the most urgent first, each with what to do
/// @param notes information that does not affect the health
/// @param leader the master that leads, or null
/// @param repairBytesPerSecond the most that repair copies to one datanode; 0 for no limit
public record ClusterView(
    String uuid,
    boolean stale,
    Health.State health,
    String healthReason,
    List<ProblemView> problems,
    List<ProblemView> notes,
    @Nullable String leader,
    long term,
    boolean rebalancing,
    long repairBytesPerSecond,
    UsableSpace usable,
    ClusterStatus.Space space,
    Healing healing,
    List<NodeView> nodes) {
  /// What is being healed.
  ///
  /// @param degraded extents with fewer current replicas up than wanted
  /// @param unavailable extents with none
  /// @param mendedReplicas damaged replicas that this leader has mended
  /// @param waiting why repair, decommission or rebalance wait, if they do
  public record Healing(
      int extents,
      int degraded,
      int unavailable,
      int damaged,
      long mendedReplicas,
      List<ClusterStatus.Copy> copies,
      List<ClusterStatus.Wait> waiting) {}

  static ClusterView of(ClusterStatus status) {
    var health = ClusterHealthCheck.of(status).health();
    var healing = status.healing();
    return new ClusterView(
        status.uuid(),
        status.stale(),
        health.state(),
        health.message(),
        status.actionRequired().stream().map(ProblemView::of).toList(),
        status.notes().stream().map(ProblemView::of).toList(),
        status.stale() ? null : status.masters().leader(),
        status.masters().term(),
        healing.rebalancing(),
        healing.bytesPerSecond(),
        UsableSpace.of(status),
        status.space(),
        new Healing(
            healing.extents(),
            healing.degraded(),
            healing.unavailable(),
            healing.damaged(),
            healing.mendedReplicas(),
            healing.copies(),
            healing.waiting()),
        NodeView.all(status));
  }

  /// The node of that name.
  ///
  /// @throws StorageFailure.NotFound if there is none
  public NodeView node(String name) throws StorageFailure.NotFound {
    return nodes.stream()
        .filter(node -> node.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new StorageFailure.NotFound(
                "the cluster has no node '%s'; it has %s"
                    .formatted(
                        Words.printable(name),
                        String.join(", ", nodes.stream().map(NodeView::name).toList()))));
  }
}
