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

/// Chooses the replicas to take from a datanode: those that are surplus, and those to be moved.
public final class Balance {
  /// Datanodes whose fullness differs by no more than this are even.
  private static final double TOLERANCE = 0.05;

  /// The most extents of one datanode that are considered for a move.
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

  /// Of so many extents after a pid, those that are in fewer zones or on fewer hosts than the
  /// cluster has for them, be those up or down.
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

  /// A move that takes a replica further from the others, with what it shares blocks with. No move
  /// brings replicas closer together, so this one is never made back.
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

  /// A stripe has more fragments than there are zones, so only another place shows that it is.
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

  /// The first ancestor that has to go along, or the blocks that they share would be there twice.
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

  /// The candidates begin at another pid with each decision, so that none is overlooked for good.
  /// Reservations go first, for nothing has to be copied.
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

  /// Whether it is thick, was never opened, and has all its places.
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

  /// The target must not end up fuller than the source, or the move would be made back.
  private static boolean evensOut(long bytes, NodeRow from, NodeRow to) {
    return bytes > 0 && to.space.fullness(bytes) <= from.space.fullness(-bytes);
  }

  /// Empty if the family may not be moved there, or has no room.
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
