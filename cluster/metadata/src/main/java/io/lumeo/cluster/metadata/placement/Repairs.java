package io.lumeo.cluster.metadata.placement;

import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.stripes.Stripes;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.NodeRow;
import io.lumeo.cluster.metadata.tables.Place;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;

/// Applies the commands that add and remove replicas. It changes the current replicas only while
/// the extent is closed; otherwise a new generation is required. Methods return the pid.
public final class Repairs {
  private final Tables tables;

  public Repairs(Tables tables) {
    this.tables = tables;
  }

  /// Updates the repair settings.
  ///
  /// @throws ClusterException `INVALID` if the rate is negative
  public void configure(Command.SetRepair command) throws ClusterException {
    if (command.bytesPerSecond() < 0) {
      throw new ClusterException(
          Code.INVALID, "the repair rate must not be negative; use 0 for no limit");
    }
    tables.repair = command;
  }

  /// Assigns an extent to a datanode.
  ///
  /// @throws ClusterException if either does not exist, the extent was never opened, or the
  ///     datanode is already current, full, or on a machine with another fragment of the stripe
  public long add(Command.AddReplica command) throws ClusterException {
    var extent = tables.extent(command.pid());
    var node = tables.node(command.node());
    if (extent.generation == 0) {
      throw new ClusterException(
          Code.REFUSED, "extent " + extent.pid + " was never opened, so there is nothing to copy");
    }
    if (extent.isCurrentOn(node)) {
      throw new ClusterException(
          Code.STALE, "extent " + extent.pid + " is already current on " + node.id());
    }
    if (extent.placeOf(node) < 0) {
      if (!tables.keepsApart(node, extent)) {
        throw new ClusterException(
            Code.STALE, "the machine of " + node.id() + " already has a fragment of this stripe; choose another datanode");
      }
      if (!new Placement(tables).hasRoomForCopy(node, extent)) {
        throw new ClusterException(
            Code.NO_SPACE,
            node.id() + " has no free space for extent " + extent.pid + "; choose another datanode");
      }
      var nodes = tables.located(extent);
      nodes.add(node);
      tables.revise(
          extent,
          () -> {
            extent.locate(nodes);
            extent.flag(node, Place.UNREPORTED, extent.isThin());
            extent.expectCopy(node, Placement.holdsParent(node, extent));
          });
    }
    return extent.pid;
  }

  /// Marks a resynced replica as current.
  ///
  /// @throws ClusterException if the replica does not exist, or the extent has changed, is active
  ///     or was never opened
  public long synced(Command.ReplicaSynced command) throws ClusterException {
    var node = tables.node(command.node());
    var extent = located(command.pid(), command.version(), node);
    requireQuiet(extent);
    if (extent.generation == 0) {
      throw new ClusterException(
          Code.REFUSED, "extent " + extent.pid + " was never opened, so no replica is current");
    }
    tables.revise(extent, () -> extent.flag(node, Place.CURRENT, true));
    return extent.pid;
  }

  /// Removes or evicts a replica.
  ///
  /// @throws ClusterException if the replica does not exist or is not
  ///     [removable][#requireDispensable], or the extent has changed
  public long drop(Command.DropReplica command) throws ClusterException {
    var node = tables.node(command.node());
    var extent = located(command.pid(), command.version(), node);
    requireDispensable(extent, node);
    if (command.keepPlace()) {
      tables.revise(extent, () -> extent.flag(node, Place.CURRENT, false));
    } else {
      displace(extent, node);
    }
    return extent.pid;
  }

  /// Checks that a replica can be removed safely.
  ///
  /// @throws ClusterException `REFUSED` if it is the only current replica and cannot be
  ///     reconstructed, `BUSY` if it is current and the extent is active
  public void requireDispensable(ExtentRow extent, NodeRow node) throws ClusterException {
    if (!extent.isCurrentOn(node)) {
      return;
    }
    if (extent.currentReplicas() == 1 && !new Stripes(tables).isComputable(extent)) {
      throw new ClusterException(
          Code.REFUSED,
          "%s holds the only current replica of extent %d; decommission it first, or delete the volume"
              .formatted(node.id(), extent.pid));
    }
    requireQuiet(extent);
  }

  public void displace(ExtentRow extent, NodeRow node) {
    var others = tables.located(extent);
    others.remove(node);
    tables.revise(extent, () -> extent.locate(others));
  }

  private ExtentRow located(long pid, long version, NodeRow node) throws ClusterException {
    var extent = tables.extent(pid, version);
    if (extent.placeOf(node) < 0) {
      throw new ClusterException(Code.STALE, "extent " + pid + " is not located on " + node.id());
    }
    return extent;
  }

  private static void requireQuiet(ExtentRow extent) throws ClusterException {
    if (!extent.isQuiet()) {
      throw new ClusterException(
          Code.BUSY,
          "extent %d of %s is being written or recovered; try again in a moment"
              .formatted(extent.pid, extent.writer));
    }
  }
}
