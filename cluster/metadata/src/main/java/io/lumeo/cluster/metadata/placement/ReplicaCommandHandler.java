package io.lumeo.cluster.metadata.placement;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.stripes.StripeCommandHandler;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.DatanodeRow;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.PackedReplicaState;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;

/// Applies the commands that add and remove replicas. It changes the current replicas only while
/// the extent is closed; otherwise a new generation is required. Methods return the pid.
public final class ReplicaCommandHandler {
  private final ClusterMetadataTables tables;

  public ReplicaCommandHandler(ClusterMetadataTables tables) {
    this.tables = tables;
  }

  /// Updates the repair settings.
  ///
  /// @throws ClusterException `INVALID` if the rate is negative
  public void configure(ClusterMetadataCommand.SetRepair command) throws ClusterException {
    if (command.bytesPerSecond() < 0) {
      throw new ClusterException(
          Code.INVALID, "the repair rate must not be negative; use 0 for no limit");
    }
    tables.repair = command;
  }

  /// Assigns an extent to a datanode.
  ///
  /// @throws ClusterException if either does not exist, the extent was never opened, or the
  ///   datanode is already current, full, or on a machine with another fragment of the stripe
  public long add(ClusterMetadataCommand.AddReplica command) throws ClusterException {
    var extent = tables.extent(command.pid());
    var node = tables.node(command.node());
    if (extent.generation == 0) {
      throw new ClusterException(
          Code.REFUSED,
          "extent " + extent.pid + " was never opened for writing, so there is nothing to copy");
    }
    if (extent.isCurrentOn(node)) {
      throw new ClusterException(
          Code.STALE,
          "extent " + extent.pid + " already has an up-to-date replica on datanode " + node.id());
    }
    if (extent.replicaIndex(node) < 0) {
      if (!tables.satisfiesAntiAffinity(node, extent)) {
        throw new ClusterException(
            Code.STALE,
            "the machine of "
                + node.id()
                + " already has a fragment of this stripe; choose another datanode");
      }
      if (!new ReplicaPlacementPolicy(tables).hasCapacityForCopy(node, extent)) {
        throw new ClusterException(
            Code.NO_SPACE,
            node.id()
                + " has no free space for extent "
                + extent.pid
                + "; choose another datanode");
      }
      var nodes = tables.located(extent);
      nodes.add(node);
      tables.updateVersioned(
          extent,
          () -> {
            extent.assignTo(nodes);
            extent.setFlags(node, PackedReplicaState.UNREPORTED, extent.isThin());
            extent.expectCopy(node, ReplicaPlacementPolicy.holdsParent(node, extent));
          });
    }
    return extent.pid;
  }

  /// Marks a resynced replica as current.
  ///
  /// @throws ClusterException if the replica does not exist, or the extent has changed, is active
  ///   or was never opened
  public long markCurrent(ClusterMetadataCommand.MarkReplicaCurrent command)
      throws ClusterException {
    var node = tables.node(command.node());
    var extent = requireAssigned(command.pid(), command.version(), node);
    requireQuiescent(extent);
    if (extent.generation == 0) {
      throw new ClusterException(
          Code.REFUSED,
          "extent "
              + extent.pid
              + " was never opened for writing, so it has no up-to-date replica");
    }
    tables.updateVersioned(extent, () -> extent.setFlags(node, PackedReplicaState.CURRENT, true));
    return extent.pid;
  }

  /// Removes or evicts a replica.
  ///
  /// @throws ClusterException if the replica does not exist or is not
  ///   [removable][#requireRemovable], or the extent has changed
  public long drop(ClusterMetadataCommand.DropReplica command) throws ClusterException {
    var node = tables.node(command.node());
    var extent = requireAssigned(command.pid(), command.version(), node);
    requireRemovable(extent, node);
    if (command.keepAssignment()) {
      tables.updateVersioned(
          extent, () -> extent.setFlags(node, PackedReplicaState.CURRENT, false));
    } else {
      unassign(extent, node);
    }
    return extent.pid;
  }

  /// Checks that a replica can be removed safely.
  ///
  /// @throws ClusterException `REFUSED` if it is the only current replica and cannot be
  ///   reconstructed, `BUSY` if it is current and the extent is active
  public void requireRemovable(ExtentRow extent, DatanodeRow node) throws ClusterException {
    if (!extent.isCurrentOn(node)) {
      return;
    }
    if (extent.currentReplicas() == 1
        && !new StripeCommandHandler(tables).isReconstructible(extent)) {
      throw new ClusterException(
          Code.REFUSED,
          ("%s holds the only current replica of extent %d; decommission the datanode"
                  + " first, or delete the volume")
              .formatted(node.id(), extent.pid));
    }
    requireQuiescent(extent);
  }

  public void unassign(ExtentRow extent, DatanodeRow node) {
    var others = tables.located(extent);
    others.remove(node);
    tables.updateVersioned(extent, () -> extent.assignTo(others));
  }

  private ExtentRow requireAssigned(long pid, long version, DatanodeRow node)
      throws ClusterException {
    var extent = tables.extent(pid, version);
    if (extent.replicaIndex(node) < 0) {
      throw new ClusterException(Code.STALE, "extent " + pid + " is not located on " + node.id());
    }
    return extent;
  }

  private static void requireQuiescent(ExtentRow extent) throws ClusterException {
    if (!extent.isQuiescent()) {
      throw new ClusterException(
          Code.BUSY,
          "extent %d of %s is being written or recovered; try again in a moment"
              .formatted(extent.pid, extent.writer));
    }
  }
}
