package io.lumeo.cluster.metadata.restore;

import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.metadata.rules.VolumeChanges;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.NodeRow;
import io.lumeo.cluster.metadata.tables.Place;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.metadata.tables.VolumeRow;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.VolumeChange;
import io.lumeo.cluster.protocol.status.RestoreReport;
import io.lumeo.problem.RemedyAction;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Lists the orphan extents left by a restore, and adopts them into volumes.
public final class FoundExtents {
  private static final VolumeChange.Options THIN =
      new VolumeChange.Options(3, 1, false, null, false);

  private final Tables tables;

  public FoundExtents(Tables tables) {
    this.tables = tables;
  }

  public List<RestoreReport.Found> list() {
    var groups = tables.backups.groups();
    var byKey = new HashMap<Long, VolumeRow>();
    if (!groups.isEmpty()) {
      tables.volumes.values().forEach(row -> byKey.put(ReplicaLabel.key(row.uuid()), row));
    }
    var list = new ArrayList<RestoreReport.Found>();
    groups.forEach((id, group) -> {
      var label = group.getFirst().label();
      var row = byKey.get(label.volume());
      list.add(
          new RestoreReport.Found(
              id,
              kind(row, label),
              row == null ? null : row.volume.name(),
              group.size(),
              FoundExtent.sizeBytes(group),
              group.stream().mapToLong(FoundExtent::mappedBlocks).sum()
                  * tables.geometry.blockBytes()));
    });
    return list;
  }

  void adopt(Command.AdoptFound command) throws ClusterException {
    if (tables.volumes.containsKey(command.uuid())) {
      return;
    }
    var group = tables.backups.groups().get(command.found());
    if (group == null) {
      throw new ClusterException(
          Code.NOT_FOUND,
          "orphan extent group %s does not exist".formatted(command.found()),
          RemedyAction.SHOW_RESTORE.of().withInstruction("list the groups with '{command}'"));
    }
    if (group.getFirst().label().branch() == ReplicaLabel.FRAGMENT) {
      throw new ClusterException(
          Code.REFUSED,
          "%s contains only fragments of unknown files and cannot become a volume; discard it"
              .formatted(command.found()));
    }
    VolumeChanges.commit(tables, making(command, FoundExtent.sizeBytes(group)), command.at());
    tables.volumeChanges++;
    var row = tables.volume(command.uuid());
    for (var found : FoundExtent.newestOfEachSlot(group)) {
      var replaced = put(row, found);
      if (replaced.referrers == 0) {
        tables.forget(replaced);
      }
    }
  }

  /// Puts an orphan into its slot and marks it for recovery, because it may have been left open.
  ///
  /// @return the replaced extent
  public ExtentRow put(VolumeRow row, FoundExtent found) {
    int slot = found.label().slot();
    var claim = row.volume.claim();
    var replaced = row.slots[slot];
    var extent = new ExtentRow(found.pid(), 0, row.lineage, claim);
    tables.extents.add(extent);
    tables.ledger.count(extent, 1);
    tables.revise(
        extent,
        () -> {
          extent.refer(claim, 1);
          extent.provisioned = tables.nextDecision();
          extent.locate(
              found.nodes().stream().map(tables.nodes::get).filter(Objects::nonNull).toList());
          extent.flagAll(Place.CURRENT, true);
          extent.generation = found.generation();
          extent.phase = Extent.Phase.RECOVERING;
          extent.writer = row;
        });
    row.slots[slot] = extent;
    row.cow.clear(slot);
    tables.change(replaced, () -> replaced.refer(claim, -1));
    tables.backups.found.remove(found.pid());
    return replaced;
  }

  /// Removes a datanode from all orphan extents.
  public void leave(NodeRow node) {
    tables.backups.found.replaceAll((pid, found) ->
        new FoundExtent(
            pid,
            found.generation(),
            found.label(),
            found.mappedBlocks(),
            found.nodes().stream().filter(id -> !id.equals(node.id())).toList()));
  }

  /// Checks that removing a datanode would not lose an orphan extent.
  ///
  /// @throws ClusterException `REFUSED` if it holds the only replica of one
  public void requireDispensable(NodeRow node) throws ClusterException {
    for (var found : tables.backups.found.values()) {
      if (found.nodes().equals(List.of(node.id()))) {
        throw new ClusterException(
            Code.REFUSED,
            ("%s holds the only replica of an extent in orphan group %s; adopt or discard"
                + " the group first")
                .formatted(node.id(), found.group()));
      }
    }
  }

  private VolumeChange making(Command.AdoptFound command, long sizeBytes) throws ClusterException {
    var over = command.over();
    if (over == null) {
      return new VolumeChange.Create(
          command.uuid(), command.name(), sizeBytes, THIN, new TreeSet<>());
    }
    long baseBytes = tables.volume(over).volume.sizeBytes();
    return new VolumeChange.Batch(
        List.of(
            new VolumeChange.Clone(over, command.uuid(), command.name(), false, new TreeSet<>()),
            new VolumeChange.Grow(command.uuid(), Math.max(sizeBytes, baseBytes))));
  }

  private static RestoreReport.Kind kind(@Nullable VolumeRow row, ReplicaLabel label) {
    if (label.branch() == ReplicaLabel.FRAGMENT) {
      return RestoreReport.Kind.FRAGMENTS;
    }
    if (row == null) {
      return RestoreReport.Kind.NEW_VOLUME;
    }
    return label.branch() > row.branch
        ? RestoreReport.Kind.ROLLED_BACK
        : RestoreReport.Kind.EARLIER_CONTENT;
  }
}
