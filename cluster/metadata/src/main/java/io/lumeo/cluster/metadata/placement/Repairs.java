package io.lumeo.cluster.metadata.placement;

import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.stripes.Stripes;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.NodeRow;
import io.lumeo.cluster.metadata.tables.Place;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;

/// The rules by which replicas come and go. The current ones change here only while the extent is
/// closed; otherwise that takes a generation. Methods answer with the pid.
public final class Repairs {
  private final Tables tables;

  public Repairs(Tables tables) {
    this.tables = tables;
  }

  public void configure(Command.SetRepair command) throws ClusterException {
    if (command.bytesPerSecond() < 0) {
      throw new ClusterException(
          Code.INVALID, "the speed of repair cannot be negative; give 0 for no limit");
    }
    tables.repair = command;
  }

  public long add(Command.AddReplica command) throws ClusterException {
    var extent = tables.extent(command.pid());
    var node = tables.node(command.node());
    if (extent.generation == 0) {
      throw new ClusterException(
          Code.REFUSED, "extent " + extent.pid + " was never opened, so there is nothing to copy");
    }
    if (extent.isCurrentOn(node)) {
      throw new ClusterException(
          Code.STALE, "extent " + extent.pid + " is current on " + node.id() + " already");
    }
    if (extent.placeOf(node) < 0) {
      if (!tables.keepsApart(node, extent)) {
        throw new ClusterException(
            Code.STALE, "the machine of " + node.id() + " has another fragment; choose another");
      }
      if (!new Placement(tables).hasRoomForCopy(node, extent)) {
        throw new ClusterException(
            Code.NO_SPACE,
            node.id() + " has no room for extent " + extent.pid + "; choose another");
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
