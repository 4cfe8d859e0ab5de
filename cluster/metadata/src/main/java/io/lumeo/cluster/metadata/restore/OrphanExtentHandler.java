package io.lumeo.cluster.metadata.restore;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.rules.VolumeChangeHandler;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.ClusterVolumeRow;
import io.lumeo.cluster.metadata.tables.DatanodeRow;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.PackedReplicaState;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.status.MasterRestoreReport;
import io.lumeo.problem.RemedyAction;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Lists the orphan extents left by a restore, and adopts them into volumes.
public final class OrphanExtentHandler {
  /// As in 0.1.0, whose log entries must replay identically. The leader then raises the minimum.
  private static final ClusterVolumeChange.Options THIN =
      new ClusterVolumeChange.Options(3, 1, false, null, false);

  private final ClusterMetadataTables tables;

  public OrphanExtentHandler(ClusterMetadataTables tables) {
    this.tables = tables;
  }

  public List<MasterRestoreReport.OrphanGroup> list() {
    var groups = tables.backups.orphanGroups();
    var byKey = new HashMap<Long, ClusterVolumeRow>();
    if (!groups.isEmpty()) {
      tables.volumes.values().forEach(row -> byKey.put(ReplicaLabel.key(row.uuid()), row));
    }
    var list = new ArrayList<MasterRestoreReport.OrphanGroup>();
    groups.forEach((id, group) -> {
      var label = group.getFirst().label();
      var row = byKey.get(label.volume());
      list.add(
          new MasterRestoreReport.OrphanGroup(
              id,
              kind(row, label),
              row == null ? null : row.volume.name(),
              group.size(),
              OrphanExtent.sizeBytes(group),
              group.stream().mapToLong(OrphanExtent::mappedBlocks).sum()
                  * tables.geometry.blockBytes()));
    });
    return list;
  }

  void adopt(ClusterMetadataCommand.AdoptOrphans command) throws ClusterException {
    if (tables.volumes.containsKey(command.uuid())) {
      return;
    }
    var group = tables.backups.orphanGroups().get(command.orphanId());
    if (group == null) {
      throw new ClusterException(
          Code.NOT_FOUND,
          "orphan extent group %s does not exist".formatted(command.orphanId()),
          RemedyAction.SHOW_RESTORE.of().withInstruction("list the groups with '{command}'"));
    }
    if (group.getFirst().label().branch() == ReplicaLabel.FRAGMENT) {
      throw new ClusterException(
          Code.REFUSED,
          ("orphan extent group %s contains only fragments of unknown files and cannot"
                  + " become a volume; discard it")
              .formatted(command.orphanId()));
    }
    VolumeChangeHandler.commit(
        tables, creationChange(command, OrphanExtent.sizeBytes(group)), command.at());
    tables.volumeChangeCount++;
    var row = tables.volume(command.uuid());
    for (var orphan : OrphanExtent.latestPerSlot(group)) {
      var replaced = put(row, orphan);
      if (replaced.refCount == 0) {
        tables.removeExtent(replaced);
      }
    }
  }

  /// Puts an orphan into its slot and marks it for recovery, because it may have been left open.
  ///
  /// @return the replaced extent
  public ExtentRow put(ClusterVolumeRow row, OrphanExtent orphan) {
    int slot = orphan.label().slot();
    var provisioning = row.volume.requiredProvisioning();
    var replaced = row.slots[slot];
    var extent = new ExtentRow(orphan.pid(), 0, row.lineage, provisioning);
    tables.extents.add(extent);
    tables.accounting.account(extent, 1);
    tables.updateVersioned(
        extent,
        () -> {
          extent.adjustRefCount(row.volume, 1);
          extent.provisionIndex = tables.nextCommandIndex();
          extent.assignTo(
              orphan.nodes().stream().map(tables.nodes::get).filter(Objects::nonNull).toList());
          extent.setFlagsOnAll(PackedReplicaState.CURRENT, true);
          extent.generation = orphan.generation();
          extent.phase = ExtentMetadata.Phase.RECOVERING;
          extent.writer = row;
        });
    row.slots[slot] = extent;
    row.cow.clear(slot);
    tables.update(replaced, () -> replaced.adjustRefCount(row.volume, -1));
    tables.backups.orphans.remove(orphan.pid());
    return replaced;
  }

  /// Removes a datanode from all orphan extents.
  public void removeDatanode(DatanodeRow node) {
    tables.backups.orphans.replaceAll((pid, orphan) ->
        new OrphanExtent(
            pid,
            orphan.generation(),
            orphan.label(),
            orphan.mappedBlocks(),
            orphan.nodes().stream().filter(id -> !id.equals(node.id())).toList()));
  }

  /// Checks that removing a datanode would not lose an orphan extent.
  ///
  /// @throws ClusterException `REFUSED` if it holds the only replica of one
  public void requireRemovable(DatanodeRow node) throws ClusterException {
    for (var orphan : tables.backups.orphans.values()) {
      if (orphan.nodes().equals(List.of(node.id()))) {
        throw new ClusterException(
            Code.REFUSED,
            ("datanode %s holds the only replica of an extent in orphan group %s (data that"
                    + " belongs to no volume); adopt or discard the group first")
                .formatted(node.id(), orphan.group()));
      }
    }
  }

  private ClusterVolumeChange creationChange(
      ClusterMetadataCommand.AdoptOrphans command, long sizeBytes) throws ClusterException {
    var baseSnapshot = command.baseSnapshot();
    if (baseSnapshot == null) {
      return new ClusterVolumeChange.Create(
          command.uuid(), command.name(), sizeBytes, THIN, new TreeSet<>());
    }
    long baseBytes = tables.volume(baseSnapshot).volume.sizeBytes();
    return new ClusterVolumeChange.Batch(
        List.of(
            new ClusterVolumeChange.Clone(
                baseSnapshot, command.uuid(), command.name(), false, new TreeSet<>()),
            new ClusterVolumeChange.Grow(command.uuid(), Math.max(sizeBytes, baseBytes))));
  }

  private static MasterRestoreReport.OrphanCause kind(
      @Nullable ClusterVolumeRow row, ReplicaLabel label) {
    if (label.branch() == ReplicaLabel.FRAGMENT) {
      return MasterRestoreReport.OrphanCause.FRAGMENTS;
    }
    if (row == null) {
      return MasterRestoreReport.OrphanCause.NEW_VOLUME;
    }
    return label.branch() > row.branch
        ? MasterRestoreReport.OrphanCause.ROLLED_BACK
        : MasterRestoreReport.OrphanCause.EARLIER_CONTENT;
  }
}
