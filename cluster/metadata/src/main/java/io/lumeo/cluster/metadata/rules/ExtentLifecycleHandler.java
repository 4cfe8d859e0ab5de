package io.lumeo.cluster.metadata.rules;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.ExtentProvisioningType;
import io.lumeo.cluster.metadata.placement.ReplicaPlacementPolicy;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.ClusterVolumeRow;
import io.lumeo.cluster.metadata.tables.DatanodeRow;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.PackedReplicaState;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.problem.RemedyAction;
import java.util.ArrayList;
import java.util.List;

/// Applies the commands that open, copy on write, close and recover extents. Methods return the
/// affected pids.
final class ExtentLifecycleHandler {
  private final ClusterMetadataTables tables;

  ExtentLifecycleHandler(ClusterMetadataTables tables) {
    this.tables = tables;
  }

  long beginOpen(ClusterMetadataCommand.BeginOpen command) throws ClusterException {
    var row = requireLease(command.volume(), command.epoch(), command.slot());
    var inSlot = row.slots[command.slot()];
    if (row.cow.get(command.slot())) {
      return beginChild(row, command.slot(), inSlot).pid;
    }
    if (inSlot.phase == ExtentMetadata.Phase.LOST) {
      throw new ClusterException(
          Code.DAMAGED,
          "%s of %s has lost all its replicas".formatted(inSlot, row),
          RemedyAction.EXPLAIN_SALVAGE
              .of()
              .withInstruction("bring a replica back online, or see: {command}"));
    }
    if (inSlot.phase == ExtentMetadata.Phase.RECOVERING) {
      throw new ClusterException(
          Code.BUSY, inSlot + " of " + row + " is being recovered; try again in a moment");
    }
    // The leader has already admitted the writer of a segment.
    boolean mayUseReserve =
        tables.files.isProtocolActivated && FileSegment.isSegment(command.volume());
    var nodes =
        inSlot.generation > 0
            ? tables.located(inSlot)
            : new ReplicaPlacementPolicy(tables)
                .forFirstWrite(row, inSlot, inSlot.admittedProvisioning(), false, mayUseReserve);
    reserveGeneration(row, inSlot, nodes);
    return inSlot.pid;
  }

  long commitOpen(ClusterMetadataCommand.CommitOpen command) throws ClusterException {
    int slot = command.slot();
    var row = requireLease(command.volume(), command.epoch(), slot);
    var inSlot = row.slots[slot];
    var extent = row.pendingChildren.getOrDefault(slot, inSlot);
    if (extent.pid != command.pid()
        || !isPending(extent, command.generation())
        || extent.phase.needsRecovery()
        || (extent == inSlot && row.cow.get(slot))) {
      throw new ClusterException(
          Code.STALE,
          "generation %d of extent %d is no longer pending; reopen the extent"
              .formatted(command.generation(), command.pid()));
    }
    if (!mayBeCurrent(extent, command.current())
        || command.current().size() < row.volume.options().minReplicas()) {
      throw new ClusterException(
          Code.STALE,
          ("datanodes %s cannot be recorded as holding the current replicas of extent %d;"
                  + " reopen the extent")
              .formatted(command.current(), extent.pid));
    }
    tables.updateVersioned(
        extent, () -> commit(extent, command.current(), ExtentMetadata.Phase.OPEN));
    if (extent != inSlot) {
      row.pendingChildren.remove(slot);
      row.slots[slot] = extent;
      row.cow.clear(slot);
      tables.update(inSlot, () -> inSlot.adjustRefCount(row.volume, -1));
    }
    return extent.pid;
  }

  List<Long> close(ClusterMetadataCommand.CloseExtents command) throws ClusterException {
    var row = new LeaseCommandHandler(tables).requireLease(command.volume(), command.epoch());
    if (command.pids().size() != command.generations().size()) {
      throw new ClusterException(
          Code.INVALID,
          "the request must specify a generation number for each extent that it closes");
    }
    var closed = new ArrayList<Long>();
    for (int at = 0; at < command.pids().size(); at++) {
      var extent = tables.extents.get(command.pids().get(at));
      if (extent != null
          && extent.writer == row
          && extent.phase == ExtentMetadata.Phase.OPEN
          && extent.pendingGeneration == 0
          && extent.generation == command.generations().get(at)) {
        tables.updateVersioned(extent, extent::close);
        closed.add(extent.pid);
      }
    }
    return closed;
  }

  List<Long> beginRecovery(ClusterMetadataCommand.BeginRecovery command) {
    var begun = new ArrayList<Long>();
    for (long pid : command.pids()) {
      var extent = tables.extents.get(pid);
      if (extent != null && extent.phase.needsRecovery()) {
        tables.updateVersioned(extent, () -> extent.pendingGeneration = tables.nextCommandIndex());
        begun.add(pid);
      }
    }
    return begun;
  }

  List<Long> commitRecovery(ClusterMetadataCommand.CommitRecovery command) {
    var closed = new ArrayList<Long>();
    for (var recovered : command.extents()) {
      var extent = tables.extents.get(recovered.pid());
      if (extent != null
          && extent.phase.needsRecovery()
          && isPending(extent, command.generation())
          && mayBeCurrent(extent, recovered.current())) {
        tables.updateVersioned(
            extent, () -> commit(extent, recovered.current(), ExtentMetadata.Phase.CLOSED));
        closed.add(extent.pid);
      }
    }
    return closed;
  }

  private ClusterVolumeRow requireLease(String uuid, long epoch, int slot) throws ClusterException {
    var row = new LeaseCommandHandler(tables).requireLease(uuid, epoch);
    if (slot < 0 || slot >= row.slots.length) {
      throw new ClusterException(
          Code.INVALID,
          "%s has no slot %d in its extent table, which has %d slots"
              .formatted(row, slot, row.slots.length));
    }
    return row;
  }

  /// Places a child on its parent's datanodes. If space cannot be reserved, the child becomes thin
  /// and is recorded as debt instead of being rejected: the datanodes know best whether blocks are
  /// free.
  private ExtentRow beginChild(ClusterVolumeRow row, int slot, ExtentRow parent)
      throws ClusterException {
    var begun = row.pendingChildren.get(slot);
    var placement = new ReplicaPlacementPolicy(tables);
    var nodes =
        parent.generation > 0
            ? tables.current(parent)
            : placement.forFirstWrite(
                row, begun == null ? parent : begun, row.volume.requiredProvisioning(), true, true);
    if (begun != null) {
      reserveGeneration(row, begun, nodes);
      return begun;
    }
    var provisioning = row.volume.requiredProvisioning();
    boolean debt =
        provisioning != ExtentProvisioningType.THIN && !placement.canReserve(nodes, provisioning);
    var child =
        tables.allocate(row.lineage, parent, debt ? ExtentProvisioningType.THIN : provisioning);
    tables.update(
        child,
        () -> {
          child.debt = debt;
          child.adjustRefCount(row.volume, 1);
        });
    row.pendingChildren.put(slot, child);
    reserveGeneration(row, child, nodes);
    tables.update(child, () -> child.inheritMappings(parent));
    return child;
  }

  private void reserveGeneration(
      ClusterVolumeRow writer, ExtentRow extent, List<DatanodeRow> nodes) {
    tables.updateVersioned(
        extent,
        () -> {
          extent.assignTo(nodes);
          extent.pendingGeneration = tables.nextCommandIndex();
          extent.writer = writer;
        });
  }

  private static boolean isPending(ExtentRow extent, long generation) {
    return generation > 0 && extent.pendingGeneration == generation;
  }

  private boolean mayBeCurrent(ExtentRow extent, List<String> ids) {
    var eligible = extent.generation == 0 ? tables.located(extent) : tables.current(extent);
    return !ids.isEmpty() && eligible.stream().map(DatanodeRow::id).toList().containsAll(ids);
  }

  private void commit(ExtentRow extent, List<String> current, ExtentMetadata.Phase phase) {
    if (extent.generation == 0) {
      extent.setFlagsOnAll(PackedReplicaState.UNREPORTED, extent.isThin());
    }
    for (var node : tables.located(extent)) {
      extent.setFlags(node, PackedReplicaState.CURRENT, current.contains(node.id()));
    }
    extent.generation = extent.pendingGeneration;
    extent.pendingGeneration = 0;
    extent.phase = phase;
    if (phase == ExtentMetadata.Phase.CLOSED) {
      extent.close();
    }
  }
}
