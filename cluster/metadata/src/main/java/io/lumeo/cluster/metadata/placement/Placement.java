package io.lumeo.cluster.metadata.placement;

import io.lumeo.cluster.metadata.Provisioning;
import io.lumeo.cluster.metadata.Target;
import io.lumeo.cluster.metadata.space.NodeSpace;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.NodeRow;
import io.lumeo.cluster.metadata.tables.Place;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.metadata.tables.VolumeRow;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Chooses datanodes for replicas, without modifying the state. Among datanodes with free space it
/// prefers, in order: the local one if the volume has no replica there, a new zone, a new host, the
/// parent's datanode, an unthrottled one, the least utilized, and the lowest id.
public final class Placement {
  private static final String NO_SPACE =
      "no other datanode has enough free space; add a disk or a datanode, or delete volumes";

  /// The space that a replica requires on a datanode.
  private record Need(long bytes, boolean pinned, boolean mayUseReserve) {}

  private final Tables tables;

  public Placement(Tables tables) {
    this.tables = tables;
  }

  /// Chooses datanodes for an unplaced thick extent. If too few are in service, it uses each of
  /// them, and the scan adds the remaining replicas later.
  ///
  /// @throws ClusterException `REFUSED` if the cluster has too few datanodes, `BUSY` if none is in
  ///     service, `NO_SPACE` if too few have free space
  public List<NodeRow> forReservation(VolumeRow volume, ExtentRow extent) throws ClusterException {
    int wanted = extent.lineage.replicas;
    if (tables.nodes.size() < wanted) {
      throw new ClusterException(
          Code.REFUSED,
          "%s cannot reserve %d replicas on %d datanodes; add datanodes or use fewer replicas"
              .formatted(volume, wanted, tables.nodes.size()));
    }
    var nodes = complete(extent, need(extent.wanted(), false), _ -> true);
    int inService = inService();
    if (inService == 0) {
      throw tooFewInService(volume, 1);
    }
    if (nodes.size() < Math.min(wanted, inService)) {
      throw noRoom(volume, extent.wanted());
    }
    return nodes;
  }

  /// Chooses datanodes for an extent that was never opened. It holds no data, so any assigned
  /// datanode that accepts no replicas is replaced.
  ///
  /// @param child whether to place a child of the extent, which may use the reserve and incur debt
  /// @throws ClusterException `BUSY` if too few datanodes are in service, `NO_SPACE` if too few
  ///     have free space
  public List<NodeRow> forFirstWrite(
      VolumeRow volume, ExtentRow extent, Provisioning provisioning, boolean child)
      throws ClusterException {
    int least = volume.volume.options().minReplicas();
    var nodes = complete(extent, need(provisioning, child), NodeRow::takesReplicas);
    if (child && nodes.size() < extent.lineage.replicas) {
      nodes = complete(extent, need(Provisioning.THIN, true), NodeRow::takesReplicas);
    }
    if (nodes.size() < least) {
      throw inService() < least ? tooFewInService(volume, least) : noRoom(volume, provisioning);
    }
    return nodes;
  }

  /// Chooses better datanodes for the reservation of a never-opened extent, falling back to its
  /// current ones.
  public List<NodeRow> forStranded(ExtentRow extent) {
    return complete(extent, need(extent.admitted(), false), NodeRow::keepsReplicas);
  }

  /// Why [#forStranded] leaves a reservation on `node`. Empty if it moves, or if the extent is not
  /// a reservation.
  public Optional<String> reservationObstacle(ExtentRow extent, NodeRow node) {
    if (extent.generation > 0
        || extent.wanted() == Provisioning.THIN
        || !forStranded(extent).contains(node)) {
      return Optional.empty();
    }
    // A copy may use a datanode's reserve, so it can have a target where a reservation has none.
    return Optional.of(
        further(extent, Set.of()) instanceof Target.None(var reason) ? reason : NO_SPACE);
  }

  /// Returns the datanode on which [#forStranded] would place a reservation removed from `from`.
  /// Null if there is none, or if `from` ranks higher and might be chosen again.
  @Nullable NodeRow insteadOf(NodeRow from, ExtentRow extent) {
    var others = tables.located(extent);
    others.remove(from);
    var candidates = new ArrayList<>(tables.nodes.values());
    candidates.remove(from);
    var to = best(candidates, extent, others, need(extent.admitted(), false));
    boolean seeksLocal = seeksLocal(extent, others);
    return to != null
            && rank(to, extent, others, seeksLocal) <= rank(from, extent, others, seeksLocal)
        ? to
        : null;
  }

  public Target further(ExtentRow extent, Set<String> avoid) {
    var located = tables.located(extent);
    var others = new ArrayList<NodeRow>();
    for (var node : tables.nodes.values()) {
      if (node.takesReplicas() && !located.contains(node) && !avoid.contains(node.id())) {
        others.add(node);
      }
    }
    if (others.isEmpty()) {
      return new Target.None(
          "no other datanode is up and in service; bring one back, or add a datanode");
    }
    others.removeIf(node -> !tables.keepsApart(node, extent));
    if (others.isEmpty()) {
      return new Target.None(
          "every machine in service already has a fragment of the stripe; bring another"
              + " machine back, or add one");
    }
    located.addAll(tables.siblings(extent));
    located.removeIf(node -> !node.keepsReplicas());
    others.removeIf(node -> !hasRoomForCopy(node, extent));
    var best = best(others, extent, located, new Need(0, false, true));
    if (best != null) {
      return new Target.Found(best.id());
    }
    return new Target.None(
        extent.admitted() == Provisioning.PINNED
            ? "no other datanode has enough free space in its performance tier; add a fast disk"
            : NO_SPACE);
  }

  boolean hasRoomForCopy(NodeRow node, ExtentRow extent) {
    long bytes = copyBytes(extent, holdsParent(node, extent));
    return meets(node, new Need(bytes, extent.admitted() == Provisioning.PINNED, true));
  }

  /// Returns the space that one more replica of the extent would use.
  long copyBytes(ExtentRow extent, boolean besideParent) {
    if (!extent.isThin() || extent.admitted() != Provisioning.THIN) {
      return tables.geometry.extentBytes();
    }
    return (long) extent.copyBlocks(besideParent) * tables.geometry.blockBytes();
  }

  /// Whether all these datanodes can reserve one more extent, using their reserve if necessary.
  public boolean canReserve(List<NodeRow> nodes, Provisioning provisioning) {
    return nodes.stream().allMatch(node -> meets(node, need(provisioning, true)));
  }

  /// Scores how much a datanode is colocated with others; lower is better. Shared zones outweigh
  /// shared hosts.
  public static int crowding(NodeRow node, List<NodeRow> others) {
    int zones = 0;
    int hosts = 0;
    for (var other : others) {
      if (other != node) {
        zones += other.status().zone().equals(node.status().zone()) ? 1 : 0;
        hosts += other.status().host().equals(node.status().host()) ? 1 : 0;
      }
    }
    return zones * Place.MAX_NODES + hosts;
  }

  static boolean holdsParent(NodeRow node, ExtentRow extent) {
    return extent.parent != null && extent.parent.placeOf(node) >= 0;
  }

  public static ClusterException noRoom(VolumeRow volume, Provisioning provisioning) {
    return new ClusterException(
        Code.NO_SPACE,
        switch (provisioning) {
          case THIN ->
              ("no space for a new extent of %s: too few datanodes have free space outside"
                  + " the %d%% reserve; add a disk or a datanode, or delete volumes")
                  .formatted(volume, NodeSpace.RESERVE_PERCENT);
          case THICK ->
              ("no space to reserve all of %s outside the %d%% reserve; make it thin, or"
                  + " add a disk or a datanode")
                  .formatted(volume, NodeSpace.RESERVE_PERCENT);
          case PINNED ->
              "no space to pin all of %s in the performance tier; make it thin, or add a fast disk"
                  .formatted(volume);
        });
  }

  /// Keeps the assigned datanodes that match the predicate and adds the best others. If that is not
  /// enough, it falls back to the remaining assigned datanodes.
  private List<NodeRow> complete(ExtentRow extent, Need need, Predicate<NodeRow> stay) {
    var located = tables.located(extent);
    var chosen = new ArrayList<>(located);
    chosen.removeIf(stay.negate());
    int wanted = extent.lineage.replicas;
    while (chosen.size() < wanted) {
      var best = best(tables.nodes.values(), extent, chosen, need);
      if (best == null) {
        break;
      }
      chosen.add(best);
    }
    for (var node : located) {
      if (chosen.size() < wanted && !chosen.contains(node)) {
        chosen.add(node);
      }
    }
    return chosen;
  }

  private static @Nullable NodeRow best(
      Collection<NodeRow> candidates, ExtentRow extent, List<NodeRow> others, Need need) {
    boolean seeksLocal = seeksLocal(extent, others);
    NodeRow best = null;
    long bestRank = 0;
    for (var node : candidates) {
      if (node.takesReplicas() && !others.contains(node) && meets(node, need)) {
        long rank = rank(node, extent, others, seeksLocal);
        if (best == null
            || rank < bestRank
            || (rank == bestRank && node.space.load() < best.space.load())) {
          best = node;
          bestRank = rank;
        }
      }
    }
    return best;
  }

  private static boolean seeksLocal(ExtentRow extent, List<NodeRow> others) {
    for (var other : others) {
      if (other.isLocalTo(extent.lineage)) {
        return false;
      }
    }
    return true;
  }

  /// Lower is better; each criterion outweighs all that follow it.
  private static long rank(NodeRow node, ExtentRow extent, List<NodeRow> others, boolean local) {
    long rank = local && node.isLocalTo(extent.lineage) ? 0 : 1;
    rank = (rank << Integer.SIZE) + crowding(node, others);
    rank = rank * 2 + (holdsParent(node, extent) ? 0 : 1);
    return rank * 2 + (node.throttled ? 1 : 0);
  }

  private static boolean meets(NodeRow node, Need need) {
    return node.space.hasRoom(need.bytes(), need.mayUseReserve())
        && (!need.pinned() || node.space.hasRoomToPin(1));
  }

  private Need need(Provisioning provisioning, boolean mayUseReserve) {
    var geometry = tables.geometry;
    return new Need(
        provisioning == Provisioning.THIN ? geometry.blockBytes() : geometry.extentBytes(),
        provisioning == Provisioning.PINNED,
        mayUseReserve);
  }

  /// A datanode whose disks have all failed counts as unavailable, not full, so writers wait for
  /// it.
  private int inService() {
    int count = 0;
    for (var node : tables.nodes.values()) {
      count += node.takesReplicas() && node.space.validBytes() > 0 ? 1 : 0;
    }
    return count;
  }

  private ClusterException tooFewInService(VolumeRow volume, int least) {
    return new ClusterException(
        Code.BUSY,
        "%s needs %d datanodes up and in service, but has only %d; bring more back"
            .formatted(volume, least, inService()));
  }
}
