package io.lumeo.cluster.metadata.tables;

import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.ExtentProvisioningType;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.ReplicaLocation;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/// Converts mutable rows to immutable query results.
public final class ClusterMetadataRowMapper {
  private final ClusterMetadataTables tables;

  public ClusterMetadataRowMapper(ClusterMetadataTables tables) {
    this.tables = tables;
  }

  public VolumeInfo info(ClusterVolumeRow row) {
    var volume = row.volume;
    var geometry = tables.geometry;
    long debtBytes = 0;
    int fewest = volume.options().replicas();
    for (var extent : row.slots) {
      if (extent.debt && volume.requiredProvisioning() != ExtentProvisioningType.THIN) {
        debtBytes +=
            extent.replicas.length * geometry.extentBytes() - tables.accounting.costBytes(extent);
      }
      if (extent.generation > 0) {
        fewest = Math.min(fewest, tables.accounting.upReplicas(extent));
      }
    }
    var origin = volume.origin();
    var holder = tables.leases.get(volume.uuid());
    return new VolumeInfo(
        volume.uuid(),
        volume.name(),
        volume.snapshot(),
        volume.trashed(),
        volume.sizeBytes(),
        volume.options(),
        origin != null && tables.volumes.containsKey(origin) ? origin : null,
        volume.createdAt(),
        volume.tags(),
        row.sharedBytes,
        row.uniqueBytes,
        row.mappedBytes,
        debtBytes,
        holder == null ? null : holder.gateway(),
        fewest,
        row.holders().equals(VolumeHolders.NONE) ? null : row.holders(),
        null);
  }

  /// Returns the volume's share in the performance tiers, or null if it has none.
  public VolumeInfo.@Nullable TierShare tierShare(
      ClusterVolumeRow row, BiPredicate<String, Long> isFast) {
    long fastBlocks = 0;
    long blocks = 0;
    for (var extent : row.slots) {
      for (var node : tables.current(extent)) {
        int mapped = PackedReplicaState.mappedBlocks(extent.replicas[extent.replicaIndex(node)]);
        blocks += mapped;
        fastBlocks += isFast.test(node.id(), extent.pid) ? mapped : 0;
      }
    }
    long blockBytes = tables.geometry.blockBytes();
    return fastBlocks == 0
        ? null
        : new VolumeInfo.TierShare(fastBlocks * blockBytes, blocks * blockBytes);
  }

  public ExtentMapEntry slot(ClusterVolumeRow row, int index) {
    var extent = row.slots[index];
    // The replicas of a lost extent may differ when they return, until it is recovered.
    var current =
        extent.phase == ExtentMetadata.Phase.LOST
            ? List.<ReplicaLocation>of()
            : tables.current(extent).stream().map(ClusterMetadataRowMapper::replica).toList();
    return new ExtentMapEntry(index, extent.pid, extent.generation, row.cow.get(index), current);
  }

  public ClusterAdminRequest.ExtentInfo extentInfo(ClusterVolumeRow row, int index) {
    var extent = row.slots[index];
    return new ClusterAdminRequest.ExtentInfo(
        slot(row, index),
        extent.origin,
        extent.isThin(),
        extent.generation > 0,
        extent.phase != ExtentMetadata.Phase.CLOSED,
        extent.refCount,
        tables.accounting.costBytes(extent),
        ids(tables.located(extent)));
  }

  public ExtentMetadata extent(ExtentRow row) {
    return new ExtentMetadata(
        row.pid,
        row.origin,
        row.isThin(),
        row.provisioning == ExtentProvisioningType.PINNED,
        row.generation > 0,
        row.generation,
        row.pendingGeneration,
        row.phase,
        ids(tables.located(row)),
        ids(tables.current(row)),
        row.version,
        row.writer == null ? null : row.writer.uuid(),
        row.targetReplicas(),
        row.provisionIndex);
  }

  public ClusterStatus.DatanodeInfo datanode(DatanodeRow node) {
    int extents = node.located.size();
    return new ClusterStatus.DatanodeInfo(
        node.space.statusWithReservations(),
        node.up,
        node.mode,
        node.space.view(tables.profile),
        extents,
        node.soleReplicas == 0,
        node.mode == NodeMode.DECOMMISSIONING ? extents : 0);
  }

  public ClusterStatus.SpaceUsage space(Collection<DatanodeRow> nodes) {
    var total = new ClusterStatus.SpaceUsage(0, 0, 0, 0, 0, 0, 0);
    for (var node : nodes) {
      var one = node.space.view(tables.profile);
      total =
          new ClusterStatus.SpaceUsage(
              total.validBytes() + one.validBytes(),
              total.failedBytes() + one.failedBytes(),
              total.allocatedBytes() + one.allocatedBytes(),
              total.promisedBytes() + one.promisedBytes(),
              total.thinUsedBytes() + one.thinUsedBytes(),
              total.usedBytes() + one.usedBytes(),
              total.reserveBytes() + one.reserveBytes());
    }
    return total;
  }

  private static ReplicaLocation replica(DatanodeRow node) {
    return new ReplicaLocation(node.id(), node.status().address(), node.status().host(), !node.up);
  }

  private static List<String> ids(List<DatanodeRow> nodes) {
    var ids = new String[nodes.size()];
    Arrays.setAll(ids, at -> nodes.get(at).id());
    return List.of(ids);
  }
}
