package io.lumeo.cluster.metadata.placement;

import io.lumeo.cluster.metadata.ExtentProvisioningType;
import io.lumeo.cluster.metadata.PlacementViolationPage;
import io.lumeo.cluster.metadata.ReplicaMove;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.DatanodeRow;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Chooses which surplus replicas to drop and which replicas to move between datanodes.
public final class RebalancePlanner {
  /// The maximum difference in utilization between balanced datanodes.
  private static final double TOLERANCE = 0.05;

  /// The maximum number of extents per datanode to consider for a move.
  private static final int MAX_CANDIDATES = 4096;

  private final ClusterMetadataTables tables;

  public RebalancePlanner(ClusterMetadataTables tables) {
    this.tables = tables;
  }

  public @Nullable DatanodeRow chooseSurplusReplica(ExtentRow extent) {
    int wanted = extent.targetReplicas();
    if (extent.replicas.length <= wanted || tables.accounting.healthyReplicas(extent) < wanted) {
      return null;
    }
    var located = tables.located(extent);
    for (var node : located) {
      if (!node.keepsReplicas() || !extent.isCurrentOn(node)) {
        return tables.repair.rebalancing() && node.acceptsReplicas() ? null : node;
      }
    }
    return Collections.max(
        located,
        Comparator.<DatanodeRow, Boolean>comparing(node -> !node.up)
            .thenComparing(node -> !isOnlyLocal(node, extent, located))
            .thenComparingInt(node -> ReplicaPlacementPolicy.colocationScore(node, located))
            .thenComparingInt(node ->
                ReplicaPlacementPolicy.colocationScore(node, tables.siblingFragmentNodes(extent)))
            .thenComparing(node -> !ReplicaPlacementPolicy.holdsParent(node, extent))
            .thenComparingDouble(node -> node.space.utilization(0))
            .thenComparing(DatanodeRow::id));
  }

  public Optional<ReplicaMove> nextMove() {
    var emptiestFirst = emptiestFirst();
    for (var from : emptiestFirst.reversed()) {
      var targets =
          emptiestFirst.stream()
              .filter(to -> from.space.utilization(0) - to.space.utilization(0) > TOLERANCE)
              .toList();
      var move = targets.isEmpty() ? Optional.<ReplicaMove>empty() : findMoveFrom(from, targets);
      if (move.isPresent()) {
        return move;
      }
    }
    return Optional.empty();
  }

  /// Scans up to `limit` extents for those that span fewer zones or hosts than they could, counting
  /// datanodes that are down.
  public PlacementViolationPage findPlacementViolations(long afterPid, int limit) {
    var nodes =
        tables.nodes.values().stream()
            .filter(node -> node.mode != NodeMode.DECOMMISSIONING)
            .toList();
    long zones = distinct(nodes, DatanodeStatus::zone);
    long hosts = distinct(nodes, DatanodeStatus::host);
    if (zones <= 1 && (hosts == 1 || hosts == nodes.size())) {
      return new PlacementViolationPage(List.of(), 0);
    }
    var page = tables.extents.page(afterPid, limit);
    var pids = new ArrayList<Long>();
    for (var extent : page) {
      if (extent.refCount > 0
          && extent.generation > 0
          && extent.replicas.length == extent.targetReplicas()) {
        var located = tables.located(extent);
        if (distinct(located, DatanodeStatus::zone) < Math.min(located.size(), zones)
            || distinct(located, DatanodeStatus::host) < Math.min(located.size(), hosts)
            || isMisplacedFragment(extent, nodes)) {
          pids.add(extent.pid);
        }
      }
    }
    return new PlacementViolationPage(pids, page.size() < limit ? 0 : page.getLast().pid);
  }

  /// Finds a move that improves an extent's spread, and includes the extents that share blocks with
  /// it. No move worsens the spread, so this one is never reversed.
  public Optional<ReplicaMove> findSpreadMove(ExtentRow extent) {
    for (var to : emptiestFirst()) {
      for (var from : tables.located(extent)) {
        if (improvesSpread(to, from, extent)) {
          var subtree = subtree(subtreeRoot(extent, from, to), from);
          subtree.removeIf(member -> member.replicaIndex(to) >= 0);
          if (movedBytes(subtree, from, to).isPresent()) {
            return Optional.of(move(subtree, from, to));
          }
        }
      }
    }
    return Optional.empty();
  }

  /// A stripe has more fragments than there are zones, so a fragment is misplaced only if a better
  /// datanode exists.
  private boolean isMisplacedFragment(ExtentRow extent, List<DatanodeRow> nodes) {
    return extent.stripe() != null
        && nodes.stream()
            .anyMatch(to -> improvesSpread(to, tables.located(extent).getFirst(), extent));
  }

  private boolean improvesSpread(DatanodeRow to, DatanodeRow from, ExtentRow extent) {
    var others = tables.located(extent);
    others.remove(from);
    others.addAll(tables.siblingFragmentNodes(extent));
    return extent.replicaIndex(to) < 0
        && ReplicaPlacementPolicy.colocationScore(to, others)
            < ReplicaPlacementPolicy.colocationScore(from, others)
        && tables.satisfiesAntiAffinity(to, extent);
  }

  /// Returns the oldest ancestor that must move too, to avoid duplicating shared blocks.
  private static ExtentRow subtreeRoot(ExtentRow extent, DatanodeRow from, DatanodeRow to) {
    var root = extent;
    while (root.parent != null
        && root.parent.replicaIndex(from) >= 0
        && root.parent.replicaIndex(to) < 0) {
      root = root.parent;
    }
    return root;
  }

  private static long distinct(List<DatanodeRow> nodes, Function<DatanodeStatus, String> domain) {
    return nodes.stream().map(node -> domain.apply(node.status())).distinct().count();
  }

  private List<DatanodeRow> emptiestFirst() {
    return tables.nodes.values().stream()
        .filter(node -> node.acceptsReplicas() && node.space.validBytes() > 0)
        .sorted(Comparator.comparingDouble(node -> node.space.utilization(0)))
        .toList();
  }

  private static ReplicaMove move(List<ExtentRow> subtree, DatanodeRow from, DatanodeRow to) {
    return new ReplicaMove(subtree.stream().map(extent -> extent.pid).toList(), from.id(), to.id());
  }

  /// The starting pid varies with the command index, so that every extent is eventually considered.
  /// Reservations are preferred, because they need no copying.
  private Optional<ReplicaMove> findMoveFrom(DatanodeRow from, List<DatanodeRow> targets) {
    long afterPid = Math.floorMod(tables.commandIndex * MAX_CANDIDATES, tables.lastPid + 1);
    var candidates = new LinkedHashSet<>(tables.rows(from.located, afterPid, MAX_CANDIDATES));
    candidates.addAll(tables.rows(from.located, 0, MAX_CANDIDATES - candidates.size()));
    for (var extent : candidates) {
      var to =
          isReservation(extent)
              ? new ReplicaPlacementPolicy(tables).chooseReplacement(from, extent)
              : null;
      if (to != null
          && targets.contains(to)
          && improvesBalance(tables.geometry.extentBytes(), from, to)) {
        return Optional.of(move(List.of(extent), from, to));
      }
    }
    for (var root : candidates) {
      if (!ReplicaPlacementPolicy.holdsParent(from, root)) {
        var subtree = subtree(root, from);
        for (var to : targets) {
          if (improvesBalance(movedBytes(subtree, from, to).orElse(0), from, to)) {
            return Optional.of(move(subtree, from, to));
          }
        }
      }
    }
    return Optional.empty();
  }

  /// Whether the extent is thick, was never opened, and is fully placed.
  private boolean isReservation(ExtentRow extent) {
    return extent.generation == 0
        && extent.pendingGeneration == 0
        && extent.refCount > 0
        && !extent.isThin()
        && extent.requiredProvisioning() == extent.provisioning
        && extent.replicas.length == extent.targetReplicas()
        && tables.accounting.healthyReplicas(extent) == extent.replicas.length;
  }

  /// An extent and its descendants on a datanode, which share blocks there.
  private static List<ExtentRow> subtree(ExtentRow root, DatanodeRow node) {
    var subtree = new ArrayList<>(List.of(root));
    for (int at = 0; at < subtree.size(); at++) {
      for (var child : subtree.get(at).children) {
        if (child.replicaIndex(node) >= 0) {
          subtree.add(child);
        }
      }
    }
    return subtree;
  }

  /// The target must not end up fuller than the source, or the move would be reversed.
  private static boolean improvesBalance(long bytes, DatanodeRow from, DatanodeRow to) {
    return bytes > 0 && to.space.utilization(bytes) <= from.space.utilization(-bytes);
  }

  /// Returns the size of the move; empty if it is not allowed or the target lacks space.
  private OptionalLong movedBytes(List<ExtentRow> subtree, DatanodeRow from, DatanodeRow to) {
    var placement = new ReplicaPlacementPolicy(tables);
    long bytes = 0;
    int pinned = 0;
    for (var extent : subtree) {
      if (!canMove(extent, from, to)) {
        return OptionalLong.empty();
      }
      bytes += placement.copyBytes(extent, ReplicaPlacementPolicy.holdsParent(from, extent));
      pinned += extent.admittedProvisioning() == ExtentProvisioningType.PINNED ? 1 : 0;
    }
    boolean hasCapacity =
        to.space.hasCapacity(bytes, false) && (pinned == 0 || to.space.hasPinCapacity(pinned));
    return hasCapacity ? OptionalLong.of(bytes) : OptionalLong.empty();
  }

  private boolean canMove(ExtentRow extent, DatanodeRow from, DatanodeRow to) {
    var others = tables.located(extent);
    others.remove(from);
    others.addAll(tables.siblingFragmentNodes(extent));
    return extent.refCount > 0
        && tables.satisfiesAntiAffinity(to, extent)
        && extent.replicaIndex(to) < 0
        && extent.replicas.length == extent.targetReplicas()
        && tables.accounting.upReplicas(extent) == extent.replicas.length
        && (!isOnlyLocal(from, extent, others) || to.isLocalTo(extent.lineage))
        && ReplicaPlacementPolicy.colocationScore(to, others)
            <= ReplicaPlacementPolicy.colocationScore(from, others);
  }

  private static boolean isOnlyLocal(DatanodeRow node, ExtentRow extent, List<DatanodeRow> others) {
    return node.isLocalTo(extent.lineage)
        && others.stream().noneMatch(other -> other != node && other.isLocalTo(extent.lineage));
  }
}
