package io.lumeo.cluster.metadata.rules;

import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.metadata.Provisioning;
import io.lumeo.cluster.metadata.placement.Placement;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.NodeRow;
import io.lumeo.cluster.metadata.tables.Place;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.metadata.tables.VolumeRow;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.problem.RemedyAction;
import java.util.ArrayList;
import java.util.List;

/// Applies the commands that open, copy on write, close and recover extents. Methods return the
/// affected pids.
final class Generations {
  private final Tables tables;

  Generations(Tables tables) {
    this.tables = tables;
  }

  long beginOpen(Command.BeginOpen command) throws ClusterException {
    var row = leased(command.volume(), command.epoch(), command.slot());
    var inSlot = row.slots[command.slot()];
    if (row.cow.get(command.slot())) {
      return beginChild(row, command.slot(), inSlot).pid;
    }
    if (inSlot.phase == Extent.Phase.LOST) {
      throw new ClusterException(
          Code.DAMAGED,
          "%s of %s has lost all its replicas".formatted(inSlot, row),
          RemedyAction.EXPLAIN_SALVAGE.of().withInstruction("bring one back, or see: {command}"));
    }
    if (inSlot.phase == Extent.Phase.RECOVERING) {
      throw new ClusterException(
          Code.BUSY, inSlot + " of " + row + " is being recovered; try again in a moment");
    }
    var nodes =
        inSlot.generation > 0
            ? tables.located(inSlot)
            : new Placement(tables).forFirstWrite(row, inSlot, inSlot.admitted(), false);
    reserveGeneration(row, inSlot, nodes);
    return inSlot.pid;
  }

  long commitOpen(Command.CommitOpen command) throws ClusterException {
    int slot = command.slot();
    var row = leased(command.volume(), command.epoch(), slot);
    var inSlot = row.slots[slot];
    var extent = row.unborn.getOrDefault(slot, inSlot);
    if (extent.pid != command.pid()
        || !isPending(extent, command.generation())
        || extent.phase.needsRecovery()
        || (extent == inSlot && row.cow.get(slot))) {
      throw new ClusterException(
          Code.STALE,
          "generation %d of extent %d is no longer pending; reopen the extent"
              .formatted(command.generation(), command.pid()));
    }
    if (!mayBeCurrent(extent, command.current())) {
      throw new ClusterException(
          Code.STALE,
          "%s cannot be the current replicas of extent %d; reopen the extent"
              .formatted(command.current(), extent.pid));
    }
    tables.revise(extent, () -> commit(extent, command.current(), Extent.Phase.OPEN));
    if (extent != inSlot) {
      row.unborn.remove(slot);
      row.slots[slot] = extent;
      row.cow.clear(slot);
      tables.change(inSlot, () -> inSlot.refer(row.volume.claim(), -1));
    }
    return extent.pid;
  }

  List<Long> close(Command.CloseExtents command) throws ClusterException {
    var row = new Leases(tables).leased(command.volume(), command.epoch());
    if (command.pids().size() != command.generations().size()) {
      throw new ClusterException(Code.INVALID, "a generation is required for each extent to close");
    }
    var closed = new ArrayList<Long>();
    for (int at = 0; at < command.pids().size(); at++) {
      var extent = tables.extents.get(command.pids().get(at));
      if (extent != null
          && extent.writer == row
          && extent.phase == Extent.Phase.OPEN
          && extent.pending == 0
          && extent.generation == command.generations().get(at)) {
        tables.revise(extent, extent::close);
        closed.add(extent.pid);
      }
    }
    return closed;
  }

  List<Long> beginRecovery(Command.BeginRecovery command) {
    var begun = new ArrayList<Long>();
    for (long pid : command.pids()) {
      var extent = tables.extents.get(pid);
      if (extent != null && extent.phase.needsRecovery()) {
        tables.revise(extent, () -> extent.pending = tables.nextDecision());
        begun.add(pid);
      }
    }
    return begun;
  }

  List<Long> commitRecovery(Command.CommitRecovery command) {
    var closed = new ArrayList<Long>();
    for (var recovered : command.extents()) {
      var extent = tables.extents.get(recovered.pid());
      if (extent != null
          && extent.phase.needsRecovery()
          && isPending(extent, command.generation())
          && mayBeCurrent(extent, recovered.current())) {
        tables.revise(extent, () -> commit(extent, recovered.current(), Extent.Phase.CLOSED));
        closed.add(extent.pid);
      }
    }
    return closed;
  }

  private VolumeRow leased(String uuid, long epoch, int slot) throws ClusterException {
    var row = new Leases(tables).leased(uuid, epoch);
    if (slot < 0 || slot >= row.slots.length) {
      throw new ClusterException(
          Code.INVALID, "%s has no slot %d; it has %d slots".formatted(row, slot, row.slots.length));
    }
    return row;
  }

  /// Places a child on its parent's datanodes. If space cannot be reserved, the child becomes thin
  /// and is recorded as debt instead of being rejected: the datanodes know best whether blocks are
  /// free.
  private ExtentRow beginChild(VolumeRow row, int slot, ExtentRow parent) throws ClusterException {
    var begun = row.unborn.get(slot);
    var placement = new Placement(tables);
    var nodes =
        parent.generation > 0
            ? tables.current(parent)
            : placement.forFirstWrite(
                row, begun == null ? parent : begun, row.volume.claim(), true);
    if (begun != null) {
      reserveGeneration(row, begun, nodes);
      return begun;
    }
    var claim = row.volume.claim();
    boolean debt = claim != Provisioning.THIN && !placement.canReserve(nodes, claim);
    var child = tables.allocate(row.lineage, parent, debt ? Provisioning.THIN : claim);
    tables.change(
        child,
        () -> {
          child.debt = debt;
          child.refer(claim, 1);
        });
    row.unborn.put(slot, child);
    reserveGeneration(row, child, nodes);
    tables.change(child, () -> child.startFrom(parent));
    return child;
  }

  private void reserveGeneration(VolumeRow writer, ExtentRow extent, List<NodeRow> nodes) {
    tables.revise(
        extent,
        () -> {
          extent.locate(nodes);
          extent.pending = tables.nextDecision();
          extent.writer = writer;
        });
  }

  private static boolean isPending(ExtentRow extent, long generation) {
    return generation > 0 && extent.pending == generation;
  }

  private boolean mayBeCurrent(ExtentRow extent, List<String> ids) {
    var eligible = extent.generation == 0 ? tables.located(extent) : tables.current(extent);
    return !ids.isEmpty() && eligible.stream().map(NodeRow::id).toList().containsAll(ids);
  }

  private void commit(ExtentRow extent, List<String> current, Extent.Phase phase) {
    if (extent.generation == 0) {
      extent.flagAll(Place.UNREPORTED, extent.isThin());
    }
    for (var node : tables.located(extent)) {
      extent.flag(node, Place.CURRENT, current.contains(node.id()));
    }
    extent.generation = extent.pending;
    extent.pending = 0;
    extent.phase = phase;
    if (phase == Extent.Phase.CLOSED) {
      extent.close();
    }
  }
}
