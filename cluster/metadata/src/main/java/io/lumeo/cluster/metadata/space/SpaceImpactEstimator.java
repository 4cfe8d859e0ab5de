package io.lumeo.cluster.metadata.space;

import io.lumeo.cluster.metadata.ExtentProvisioningType;
import io.lumeo.cluster.metadata.rules.VolumeChangeHandler;
import io.lumeo.cluster.metadata.rules.VolumeTransaction;
import io.lumeo.cluster.metadata.tables.ClusterMetadataRowMapper;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.ClusterVolumeRow;
import io.lumeo.cluster.metadata.tables.DatanodeRow;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.PackedReplicaState;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.VolumeSpaceBreakdown;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Estimates the effect of a change on space usage by applying it, reading the totals, and rolling
/// it back.
public final class SpaceImpactEstimator {
  private final ClusterMetadataTables tables;

  public SpaceImpactEstimator(ClusterMetadataTables tables) {
    this.tables = tables;
  }

  /// Estimates the effect of a change, assuming that its volumes are drained.
  ///
  /// @throws ClusterException if the change would be rejected
  public VolumeSpaceBreakdown.SpaceEffect preview(ClusterVolumeChange change)
      throws ClusterException {
    return simulate(change, VolumeChangeHandler.ValidationMode.ASSUME_DRAINED, null);
  }

  /// Explains a volume's space usage.
  ///
  /// @throws ClusterException `NOT_FOUND` if the volume does not exist
  public VolumeSpaceBreakdown explain(String uuidOrName) throws ClusterException {
    var found = tables.find(uuidOrName);
    var row = found == null ? tables.volume(uuidOrName) : found;
    var uuid = row.uuid();
    var name = row.uuid() + "-copy";
    while (tables.find(name) != null) {
      name += "+";
    }
    var tags = new TreeSet<String>();
    return new VolumeSpaceBreakdown(
        new ClusterMetadataRowMapper(tables).info(row),
        parts(row),
        effect(
            new ClusterVolumeChange.Snapshot(
                List.of(new ClusterVolumeChange.SnapshotSpec(uuid, name, name, tags)))),
        effect(new ClusterVolumeChange.Clone(uuid, name, name, false, tags)),
        effect(new ClusterVolumeChange.Clone(uuid, name, name, true, tags)),
        effect(new ClusterVolumeChange.Delete(uuid)),
        diskLosses(row));
  }

  /// Estimates the effect even of a change that would be rejected, where possible.
  private VolumeSpaceBreakdown.SpaceEffect effect(ClusterVolumeChange change) {
    try {
      return preview(change);
    } catch (ClusterException refusal) {
      try {
        return simulate(change, VolumeChangeHandler.ValidationMode.FORCED, refusal.getMessage());
      } catch (ClusterException impossible) {
        return new VolumeSpaceBreakdown.SpaceEffect(0, 0, 0, impossible.getMessage());
      }
    }
  }

  private VolumeSpaceBreakdown.SpaceEffect simulate(
      ClusterVolumeChange change,
      VolumeChangeHandler.ValidationMode validationMode,
      @Nullable String refusal)
      throws ClusterException {
    long allocatedBytes = allocatedBytes();
    long eventualBytes = tables.accounting.projectedBytes;
    var transaction = new VolumeTransaction(tables);
    try {
      new VolumeChangeHandler(tables, transaction, Instant.EPOCH, validationMode).apply(change);
      return new VolumeSpaceBreakdown.SpaceEffect(
          allocatedBytes() - allocatedBytes,
          tables.accounting.projectedBytes - eventualBytes + inheritedBytes(transaction.released()),
          firstWriteBytes(transaction.newlyShared()),
          refusal);
    } finally {
      transaction.rollBack();
    }
  }

  private long allocatedBytes() {
    return new ClusterMetadataRowMapper(tables).space(tables.nodes.values()).allocatedBytes();
  }

  /// Returns the space of deleted extents that stays in use and is charged to a thin successor. If
  /// the successor is ambiguous, a thin one is assumed, so that freed space is never overestimated.
  private long inheritedBytes(Map<ExtentRow, Integer> released) {
    long blocks = 0;
    for (var entry : released.entrySet()) {
      var extent = entry.getKey();
      if (extent.refCount == 0) {
        for (long replica : extent.replicas) {
          int shared = PackedReplicaState.sharedBlocks(replica);
          if (shared > 0
              && hasThinSuccessor(extent, entry.getValue(), tables.accounting.nodeOf(replica))) {
            blocks += shared;
          }
        }
      }
    }
    return blocks * tables.geometry.blockBytes();
  }

  /// Any newer extent in the same slot may inherit blocks: siblings still share those of a deleted
  /// parent.
  private static boolean hasThinSuccessor(ExtentRow extent, int slot, DatanodeRow node) {
    return extent.lineage.members.values().stream()
        .filter(row -> slot < row.slots.length)
        .map(row -> row.slots[slot])
        .anyMatch(other ->
            other.pid > extent.pid
                && other.replicaIndex(node) >= 0
                && other.admittedProvisioning() == ExtentProvisioningType.THIN);
  }

  private long firstWriteBytes(Map<ClusterVolumeRow, BitSet> newlyShared) {
    long bytes = 0;
    for (var entry : newlyShared.entrySet()) {
      var row = entry.getKey();
      if (!row.volume.snapshot()) {
        boolean thin = row.volume.requiredProvisioning() == ExtentProvisioningType.THIN;
        long stepBytes = thin ? tables.geometry.blockBytes() : tables.geometry.extentBytes();
        bytes += stepBytes * row.volume.options().replicas() * entry.getValue().cardinality();
      }
    }
    return bytes;
  }

  private List<VolumeSpaceBreakdown.ExtentGroup> parts(ClusterVolumeRow row) {
    var parts = new ArrayList<VolumeSpaceBreakdown.ExtentGroup>();
    for (boolean shared : new boolean[] {false, true}) {
      for (boolean thin : new boolean[] {false, true}) {
        var extents =
            Arrays.stream(row.slots)
                .filter(extent -> extent.isThin() == thin && (extent.refCount > 1) == shared)
                .toList();
        if (!extents.isEmpty()) {
          parts.add(
              new VolumeSpaceBreakdown.ExtentGroup(
                  thin,
                  shared,
                  extents.size(),
                  extents.stream().mapToInt(extent -> extent.replicas.length).sum(),
                  extents.stream().mapToLong(ExtentRow::heldBlocks).sum(),
                  extents.stream().mapToLong(tables.accounting::costBytes).sum()));
        }
      }
    }
    return List.copyOf(parts);
  }

  /// The masters do not know which disk of a datanode holds a replica, so they count all of them.
  private List<VolumeSpaceBreakdown.DiskLossImpact> diskLosses(ClusterVolumeRow row) {
    long validBytes =
        new ClusterMetadataRowMapper(tables).space(tables.nodes.values()).validBytes();
    var losses = new ArrayList<VolumeSpaceBreakdown.DiskLossImpact>();
    for (var node : tables.nodes.values()) {
      var here = Arrays.stream(row.slots).filter(extent -> extent.replicaIndex(node) >= 0).toList();
      long only =
          here.stream()
              .filter(each -> each.isCurrentOn(node) && each.currentReplicas() == 1)
              .count();
      for (var disk : node.status().disks()) {
        if (disk.failure() == null) {
          losses.add(
              new VolumeSpaceBreakdown.DiskLossImpact(
                  node.id(),
                  disk.name(),
                  here.size(),
                  (int) only,
                  validBytes - disk.capacityBytes(),
                  only == 0 && isReplaceable(node, disk, row.volume.options().replicas())));
        }
      }
    }
    return List.copyOf(losses);
  }

  /// Whether the data that does not fit on the datanode's other disks would fit on other datanodes.
  private boolean isReplaceable(DatanodeRow node, DatanodeStatus.DiskStatus disk, int replicas) {
    long overflowBytes =
        node.space.committedBytes() - (node.space.validBytes() - disk.capacityBytes());
    var others =
        tables.nodes.values().stream()
            .filter(other -> other != node && other.acceptsReplicas())
            .map(other -> other.space)
            .toList();
    long freeBytes =
        others.stream()
            .mapToLong(each -> Math.max(0, each.validBytes() - each.committedBytes()))
            .sum();
    return overflowBytes <= 0 || (others.size() >= replicas && freeBytes >= overflowBytes);
  }
}
