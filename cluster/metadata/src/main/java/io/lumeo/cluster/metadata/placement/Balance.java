package io.lumeo.cluster.metadata.placement;

import io.lumeo.cluster.metadata.Crowded;
import io.lumeo.cluster.metadata.Move;
import io.lumeo.cluster.metadata.Provisioning;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.NodeRow;
import io.lumeo.cluster.metadata.tables.Tables;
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
public final class Balance {
  /// The maximum difference in utilization between balanced datanodes.
  private static final double TOLERANCE = 0.05;

  /// The maximum number of extents per datanode to consider for a move.
  private static final int CANDIDATES = 4096;

  private final Tables tables;

  public Balance(Tables tables) {
    this.tables = tables;
  }

  public @Nullable NodeRow surplus(ExtentRow extent) {
    int wanted = extent.lineage.replicas;
    if (extent.places.length <= wanted || tables.ledger.soundReplicas(extent) < wanted) {
      return null;
    }
    var located = tables.located(extent);
    for (var node : located) {
      if (!node.keepsReplicas() || !extent.isCurrentOn(node)) {
        return tables.repair.rebalancing() && node.takesReplicas() ? null : node;
      }
    }
    return Collections.max(
        located,
        Comparator.<NodeRow, Boolean>comparing(node -> !node.up)
            .thenComparing(node -> !isOnlyLocal(node, extent, located))
            .thenComparingInt(node -> Placement.crowding(node, located))
            .thenComparingInt(node -> Placement.crowding(node, tables.siblings(extent)))
            .thenComparing(node -> !Placement.holdsParent(node, extent))
            .thenComparingDouble(node -> node.space.fullness(0))
            .thenComparing(NodeRow::id));
  }

  public Optional<Move> nextMove() {
    var emptiestFirst = emptiestFirst();
    for (var from : emptiestFirst.reversed()) {
      var targets =
          emptiestFirst.stream()
              .filter(to -> from.space.fullness(0) - to.space.fullness(0) > TOLERANCE)
              .toList();
      var move = targets.isEmpty() ? Optional.<Move>empty() : moveOff(from, targets);
      if (move.isPresent()) {
        return move;
      }
    }
    return Optional.empty();
  }

  /// Scans up to `limit` extents for those that span fewer zones or hosts than they could, counting
  /// datanodes that are down.
  public Crowded crowded(long afterPid, int limit) {
    var nodes =
        tables.nodes.values().stream()
            .filter(node -> node.mode != NodeMode.DECOMMISSIONING)
            .toList();
    long zones = distinct(nodes, DatanodeStatus::zone);
    long hosts = distinct(nodes, DatanodeStatus::host);
    if (zones <= 1 && (hosts == 1 || hosts == nodes.size())) {
      return new Crowded(List.of(), 0);
    }
    var page = tables.extents.page(afterPid, limit);
    var pids = new ArrayList<Long>();
    for (var extent : page) {
      if (extent.referrers > 0
          && extent.generation > 0
          && extent.places.length == extent.lineage.replicas) {
        var located = tables.located(extent);
        if (distinct(located, DatanodeStatus::zone) < Math.min(located.size(), zones)
            || distinct(located, DatanodeStatus::host) < Math.min(located.size(), hosts)
            || isCrowdedFragment(extent, nodes)) {
          pids.add(extent.pid);
        }
      }
    }
    return new Crowded(pids, page.size() < limit ? 0 : page.getLast().pid);
  }

  /// Finds a move that improves an extent's spread, and includes the extents that share blocks with
  /// it. No move worsens the spread, so this one is never reversed.
  public Optional<Move> spread(ExtentRow extent) {
    for (var to : emptiestFirst()) {
      for (var from : tables.located(extent)) {
        if (isFurther(to, from, extent)) {
          var family = family(eldest(extent, from, to), from);
          family.removeIf(member -> member.placeOf(to) >= 0);
          if (movedBytes(family, from, to).isPresent()) {
            return Optional.of(move(family, from, to));
          }
        }
      }
    }
    return Optional.empty();
  }

  /// A stripe has more fragments than there are zones, so a fragment is misplaced only if a better
  /// datanode exists.
  private boolean isCrowdedFragment(ExtentRow extent, List<NodeRow> nodes) {
    return extent.stripe() != null
        && nodes.stream().anyMatch(to -> isFurther(to, tables.located(extent).getFirst(), extent));
  }

  private boolean isFurther(NodeRow to, NodeRow from, ExtentRow extent) {
    var others = tables.located(extent);
    others.remove(from);
    others.addAll(tables.siblings(extent));
    return extent.placeOf(to) < 0
        && Placement.crowding(to, others) < Placement.crowding(from, others)
        && tables.keepsApart(to, extent);
  }

  /// Returns the oldest ancestor that must move too, to avoid duplicating shared blocks.
  private static ExtentRow eldest(ExtentRow extent, NodeRow from, NodeRow to) {
    var eldest = extent;
    while (eldest.parent != null
        && eldest.parent.placeOf(from) >= 0
        && eldest.parent.placeOf(to) < 0) {
      eldest = eldest.parent;
    }
    return eldest;
  }

  private static long distinct(List<NodeRow> nodes, Function<DatanodeStatus, String> domain) {
    return nodes.stream().map(node -> domain.apply(node.status())).distinct().count();
  }

  private List<NodeRow> emptiestFirst() {
    return tables.nodes.values().stream()
        .filter(node -> node.takesReplicas() && node.space.validBytes() > 0)
        .sorted(Comparator.comparingDouble(node -> node.space.fullness(0)))
        .toList();
  }

  private static Move move(List<ExtentRow> family, NodeRow from, NodeRow to) {
    return new Move(family.stream().map(extent -> extent.pid).toList(), from.id(), to.id());
  }

  /// The starting pid varies with the command index, so that every extent is eventually considered.
  /// Reservations are preferred, because they need no copying.
  private Optional<Move> moveOff(NodeRow from, List<NodeRow> targets) {
    long afterPid = Math.floorMod(tables.decision * CANDIDATES, tables.lastPid + 1);
    var candidates = new LinkedHashSet<>(tables.rows(from.located, afterPid, CANDIDATES));
    candidates.addAll(tables.rows(from.located, 0, CANDIDATES - candidates.size()));
    for (var extent : candidates) {
      var to = isReservation(extent) ? new Placement(tables).insteadOf(from, extent) : null;
      if (to != null && targets.contains(to) && evensOut(tables.geometry.extentBytes(), from, to)) {
        return Optional.of(move(List.of(extent), from, to));
      }
    }
    for (var root : candidates) {
      if (!Placement.holdsParent(from, root)) {
        var family = family(root, from);
        for (var to : targets) {
          if (evensOut(movedBytes(family, from, to).orElse(0), from, to)) {
            return Optional.of(move(family, from, to));
          }
        }
      }
    }
    return Optional.empty();
  }

  /// Whether the extent is thick, was never opened, and is fully placed.
  private boolean isReservation(ExtentRow extent) {
    return extent.generation == 0
        && extent.pending == 0
        && extent.referrers > 0
        && !extent.isThin()
        && extent.wanted() == extent.provisioning
        && extent.places.length == extent.lineage.replicas
        && tables.ledger.soundReplicas(extent) == extent.places.length;
  }

  /// An extent and its descendants on a datanode, which share blocks there.
  private static List<ExtentRow> family(ExtentRow root, NodeRow node) {
    var family = new ArrayList<>(List.of(root));
    for (int at = 0; at < family.size(); at++) {
      for (var child : family.get(at).children) {
        if (child.placeOf(node) >= 0) {
          family.add(child);
        }
      }
    }
    return family;
  }

  /// The target must not end up fuller than the source, or the move would be reversed.
  private static boolean evensOut(long bytes, NodeRow from, NodeRow to) {
    return bytes > 0 && to.space.fullness(bytes) <= from.space.fullness(-bytes);
  }

  /// Returns the size of the move; empty if it is not allowed or the target lacks space.
  private OptionalLong movedBytes(List<ExtentRow> family, NodeRow from, NodeRow to) {
    var placement = new Placement(tables);
    long bytes = 0;
    int pinned = 0;
    for (var extent : family) {
      if (!mayMove(extent, from, to)) {
        return OptionalLong.empty();
      }
      bytes += placement.copyBytes(extent, Placement.holdsParent(from, extent));
      pinned += extent.admitted() == Provisioning.PINNED ? 1 : 0;
    }
    boolean hasRoom =
        to.space.hasRoom(bytes, false) && (pinned == 0 || to.space.hasRoomToPin(pinned));
    return hasRoom ? OptionalLong.of(bytes) : OptionalLong.empty();
  }

  private boolean mayMove(ExtentRow extent, NodeRow from, NodeRow to) {
    var others = tables.located(extent);
    others.remove(from);
    others.addAll(tables.siblings(extent));
    return extent.referrers > 0
        && tables.keepsApart(to, extent)
        && extent.placeOf(to) < 0
        && extent.places.length == extent.lineage.replicas
        && tables.ledger.upReplicas(extent) == extent.places.length
        && (!isOnlyLocal(from, extent, others) || to.isLocalTo(extent.lineage))
        && Placement.crowding(to, others) <= Placement.crowding(from, others);
  }

  private static boolean isOnlyLocal(NodeRow node, ExtentRow extent, List<NodeRow> others) {
    return node.isLocalTo(extent.lineage)
        && others.stream().noneMatch(other -> other != node && other.isLocalTo(extent.lineage));
  }
}
