package io.lumeo.cluster.metadata.placement;

import io.lumeo.cluster.metadata.ExtentProvisioningType;
import io.lumeo.cluster.metadata.PlacementResult;
import io.lumeo.cluster.metadata.space.DatanodeSpaceAccounting;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.ClusterVolumeRow;
import io.lumeo.cluster.metadata.tables.DatanodeRow;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.PackedReplicaState;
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
/// parent's datanode, one whose performance tier is not nearly full, the least utilized, and the
/// lowest id.
public final class ReplicaPlacementPolicy {
  private static final String NO_SPACE =
      "no other datanode has enough free space; add a disk or a datanode, or delete volumes";

  /// The space that a replica requires on a datanode.
  private record SpaceRequirement(long bytes, boolean pinned, boolean mayUseReserve) {}

  private final ClusterMetadataTables tables;

  public ReplicaPlacementPolicy(ClusterMetadataTables tables) {
    this.tables = tables;
  }

  /// Chooses datanodes for a thick extent that has too few. If too few are in service, it uses each
  /// of them, and the scan adds the remaining replicas later.
  ///
  /// @throws ClusterException `REFUSED` if the cluster has too few datanodes, `BUSY` if none is in
  ///   service, `NO_SPACE` if too few have free space
  public List<DatanodeRow> forReservation(ClusterVolumeRow volume, ExtentRow extent)
      throws ClusterException {
    int wanted = extent.targetReplicas();
    if (tables.nodes.size() < wanted) {
      throw new ClusterException(
          Code.REFUSED,
          ("%s cannot reserve space for %d replicas with only %d datanodes; add datanodes"
                  + " or use fewer replicas")
              .formatted(volume, wanted, tables.nodes.size()));
    }
    var nodes = fillPlacement(extent, requirement(extent.requiredProvisioning(), false), _ -> true);
    int inService = inService();
    if (inService == 0) {
      throw tooFewInService(volume, 1);
    }
    if (nodes.size() < Math.min(wanted, inService)) {
      throw noSpaceError(volume, extent.requiredProvisioning());
    }
    return nodes;
  }

  /// Chooses datanodes for an extent that was never opened. It holds no data, so any assigned
  /// datanode that accepts no replicas is replaced.
  ///
  /// @param child whether to place a child of the extent, which may use the reserve and incur debt
  /// @param mayUseReserve whether to fall back to the reserve; true for a child
  /// @throws ClusterException `BUSY` if too few datanodes are in service, `NO_SPACE` if too few
  ///   have free space
  public List<DatanodeRow> forFirstWrite(
      ClusterVolumeRow volume,
      ExtentRow extent,
      ExtentProvisioningType provisioning,
      boolean child,
      boolean mayUseReserve)
      throws ClusterException {
    int minReplicas = volume.volume.options().minReplicas();
    var nodes =
        fillPlacement(extent, requirement(provisioning, child), DatanodeRow::acceptsReplicas);
    if (mayUseReserve && nodes.size() < extent.targetReplicas()) {
      nodes =
          fillPlacement(
              extent, requirement(ExtentProvisioningType.THIN, true), DatanodeRow::acceptsReplicas);
    }
    if (nodes.size() < minReplicas) {
      throw inService() < minReplicas
          ? tooFewInService(volume, minReplicas)
          : noSpaceError(volume, provisioning);
    }
    return nodes;
  }

  /// Chooses better datanodes for the reservation of a never-opened extent, falling back to its
  /// current ones.
  public List<DatanodeRow> forRelocatedReservation(ExtentRow extent) {
    return fillPlacement(
        extent, requirement(extent.admittedProvisioning(), false), DatanodeRow::keepsReplicas);
  }

  /// Why [#forRelocatedReservation] leaves a reservation on `node`. Empty if it moves, or if the
  /// extent is not a reservation.
  public Optional<String> reservationBlockReason(ExtentRow extent, DatanodeRow node) {
    if (extent.generation > 0
        || extent.requiredProvisioning() == ExtentProvisioningType.THIN
        || !forRelocatedReservation(extent).contains(node)) {
      return Optional.empty();
    }
    // A copy may use a datanode's reserve, so it can have a target where a reservation has none.
    return Optional.of(
        forAdditionalReplica(extent, Set.of()) instanceof PlacementResult.None(var reason)
            ? reason
            : NO_SPACE);
  }

  /// Returns the datanode on which [#forRelocatedReservation] would place a reservation removed
  /// from `from`. Null if there is none, or if `from` ranks higher and might be chosen again.
  @Nullable DatanodeRow chooseReplacement(DatanodeRow from, ExtentRow extent) {
    var others = tables.located(extent);
    others.remove(from);
    var candidates = new ArrayList<>(tables.nodes.values());
    candidates.remove(from);
    var to =
        chooseBest(candidates, extent, others, requirement(extent.admittedProvisioning(), false));
    boolean needsLocalReplica = needsLocalReplica(extent, others);
    return to != null
            && rank(to, extent, others, needsLocalReplica)
                <= rank(from, extent, others, needsLocalReplica)
        ? to
        : null;
  }

  public PlacementResult forAdditionalReplica(ExtentRow extent, Set<String> avoid) {
    var located = tables.located(extent);
    var others = new ArrayList<DatanodeRow>();
    for (var node : tables.nodes.values()) {
      if (node.acceptsReplicas() && !located.contains(node) && !avoid.contains(node.id())) {
        others.add(node);
      }
    }
    if (others.isEmpty()) {
      return new PlacementResult.None(
          "no other datanode is up and in service; bring a datanode back, or add a datanode");
    }
    others.removeIf(node -> !tables.satisfiesAntiAffinity(node, extent));
    if (others.isEmpty()) {
      return new PlacementResult.None(
          "every machine in service already has a fragment of the stripe; bring another"
              + " machine back, or add one");
    }
    located.addAll(tables.siblingFragmentNodes(extent));
    located.removeIf(node -> !node.keepsReplicas());
    others.removeIf(node -> !hasCapacityForCopy(node, extent));
    var best = chooseBest(others, extent, located, new SpaceRequirement(0, false, true));
    if (best != null) {
      return new PlacementResult.Found(best.id());
    }
    return new PlacementResult.None(
        extent.admittedProvisioning() == ExtentProvisioningType.PINNED
            ? "no other datanode has enough free space in its performance tier; add a fast disk"
            : NO_SPACE);
  }

  boolean hasCapacityForCopy(DatanodeRow node, ExtentRow extent) {
    long bytes = copyBytes(extent, holdsParent(node, extent));
    return meets(
        node,
        new SpaceRequirement(
            bytes, extent.admittedProvisioning() == ExtentProvisioningType.PINNED, true));
  }

  /// Returns the space that one more replica of the extent would use.
  long copyBytes(ExtentRow extent, boolean colocatedWithParent) {
    if (!extent.isThin() || extent.admittedProvisioning() != ExtentProvisioningType.THIN) {
      return tables.geometry.extentBytes();
    }
    return (long) extent.copyBlocks(colocatedWithParent) * tables.geometry.blockBytes();
  }

  /// Whether all these datanodes can reserve one more extent, using their reserve if necessary.
  public boolean canReserve(List<DatanodeRow> nodes, ExtentProvisioningType provisioning) {
    return nodes.stream().allMatch(node -> meets(node, requirement(provisioning, true)));
  }

  /// Scores how much a datanode is colocated with others; lower is better. Shared zones outweigh
  /// shared hosts.
  public static int colocationScore(DatanodeRow node, List<DatanodeRow> others) {
    int zones = 0;
    int hosts = 0;
    for (var other : others) {
      if (other != node) {
        zones += other.status().zone().equals(node.status().zone()) ? 1 : 0;
        hosts += other.status().host().equals(node.status().host()) ? 1 : 0;
      }
    }
    return zones * PackedReplicaState.MAX_NODES + hosts;
  }

  static boolean holdsParent(DatanodeRow node, ExtentRow extent) {
    return extent.parent != null && extent.parent.replicaIndex(node) >= 0;
  }

  public static ClusterException noSpaceError(
      ClusterVolumeRow volume, ExtentProvisioningType provisioning) {
    return new ClusterException(
        Code.NO_SPACE,
        switch (provisioning) {
          case THIN ->
              ("no space for a new extent of %s: too few datanodes have free space beyond"
                      + " the %d%% that is kept in reserve; add a disk or a datanode, or delete"
                      + " volumes")
                  .formatted(volume, DatanodeSpaceAccounting.RESERVE_PERCENT);
          case THICK ->
              ("no space to reserve all of %s, because %d%% of the capacity must stay free;"
                      + " use a thin volume, or add a disk or a datanode")
                  .formatted(volume, DatanodeSpaceAccounting.RESERVE_PERCENT);
          case PINNED ->
              ("no space to pin all of %s in the performance tier: each replica needs a datanode"
                      + " with space on a fast disk; add one, or use fewer replicas or a thin volume")
                  .formatted(volume);
        });
  }

  /// Keeps the assigned datanodes that match the predicate and adds the best others. If that is not
  /// enough, it falls back to the remaining assigned datanodes.
  private List<DatanodeRow> fillPlacement(
      ExtentRow extent, SpaceRequirement requirement, Predicate<DatanodeRow> keep) {
    var located = tables.located(extent);
    var chosen = new ArrayList<>(located);
    chosen.removeIf(keep.negate());
    int wanted = extent.targetReplicas();
    while (chosen.size() > wanted) {
      chosen.removeLast(); // the replica count was lowered
    }
    while (chosen.size() < wanted) {
      var best = chooseBest(tables.nodes.values(), extent, chosen, requirement);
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

  private static @Nullable DatanodeRow chooseBest(
      Collection<DatanodeRow> candidates,
      ExtentRow extent,
      List<DatanodeRow> others,
      SpaceRequirement requirement) {
    boolean needsLocalReplica = needsLocalReplica(extent, others);
    DatanodeRow best = null;
    long bestRank = 0;
    for (var node : candidates) {
      if (node.acceptsReplicas() && !others.contains(node) && meets(node, requirement)) {
        long rank = rank(node, extent, others, needsLocalReplica);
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

  private static boolean needsLocalReplica(ExtentRow extent, List<DatanodeRow> others) {
    for (var other : others) {
      if (other.isLocalTo(extent.lineage)) {
        return false;
      }
    }
    return true;
  }

  /// Lower is better; each criterion outweighs all that follow it.
  private static long rank(
      DatanodeRow node, ExtentRow extent, List<DatanodeRow> others, boolean local) {
    long rank = local && node.isLocalTo(extent.lineage) ? 0 : 1;
    rank = (rank << Integer.SIZE) + colocationScore(node, others);
    rank = rank * 2 + (holdsParent(node, extent) ? 0 : 1);
    return rank * 2 + (node.tierFull ? 1 : 0);
  }

  private static boolean meets(DatanodeRow node, SpaceRequirement requirement) {
    return node.space.hasCapacity(requirement.bytes(), requirement.mayUseReserve())
        && (!requirement.pinned() || node.space.hasPinCapacity(1));
  }

  private SpaceRequirement requirement(ExtentProvisioningType provisioning, boolean mayUseReserve) {
    var geometry = tables.geometry;
    return new SpaceRequirement(
        provisioning == ExtentProvisioningType.THIN
            ? geometry.blockBytes()
            : geometry.extentBytes(),
        provisioning == ExtentProvisioningType.PINNED,
        mayUseReserve);
  }

  /// A datanode whose disks have all failed counts as unavailable, not full, so writers wait for
  /// it.
  public int inService() {
    int count = 0;
    for (var node : tables.nodes.values()) {
      count += node.acceptsReplicas() && node.space.validBytes() > 0 ? 1 : 0;
    }
    return count;
  }

  private ClusterException tooFewInService(ClusterVolumeRow volume, int minReplicas) {
    return new ClusterException(
        Code.BUSY,
        "%s needs %d datanodes up and in service, but has only %d; bring more datanodes back"
            .formatted(volume, minReplicas, inService()));
  }
}
