package io.lumeo.cluster.metadata.tables;

import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.metadata.Provisioning;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.Replica;
import io.lumeo.cluster.protocol.Slot;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;

/// Converts mutable rows to immutable query results.
public final class Views {
  private final Tables tables;

  public Views(Tables tables) {
    this.tables = tables;
  }

  public VolumeInfo info(VolumeRow row) {
    var volume = row.volume;
    var geometry = tables.geometry;
    long debtBytes = 0;
    int fewest = row.lineage.replicas;
    for (var extent : row.slots) {
      if (extent.debt && volume.claim() != Provisioning.THIN) {
        debtBytes +=
            extent.places.length * geometry.extentBytes() - tables.ledger.costBytes(extent);
      }
      if (extent.generation > 0) {
        fewest = Math.min(fewest, tables.ledger.upReplicas(extent));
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
        fewest);
  }

  public Slot slot(VolumeRow row, int index) {
    var extent = row.slots[index];
    // The replicas of a lost extent may differ when they return, until it is recovered.
    var current =
        extent.phase == Extent.Phase.LOST
            ? List.<Replica>of()
            : tables.current(extent).stream().map(Views::replica).toList();
    return new Slot(index, extent.pid, extent.generation, row.cow.get(index), current);
  }

  public AdminRequest.ExtentInfo extentInfo(VolumeRow row, int index) {
    var extent = row.slots[index];
    return new AdminRequest.ExtentInfo(
        slot(row, index),
        extent.origin,
        extent.isThin(),
        extent.generation > 0,
        extent.phase != Extent.Phase.CLOSED,
        extent.referrers,
        tables.ledger.costBytes(extent),
        ids(tables.located(extent)));
  }

  public Extent extent(ExtentRow row) {
    return new Extent(
        row.pid,
        row.origin,
        row.isThin(),
        row.provisioning == Provisioning.PINNED,
        row.generation > 0,
        row.generation,
        row.pending,
        row.phase,
        ids(tables.located(row)),
        ids(tables.current(row)),
        row.version,
        row.writer == null ? null : row.writer.uuid(),
        row.lineage.replicas,
        row.provisioned);
  }

  public ClusterStatus.Datanode datanode(NodeRow node) {
    int extents = node.located.size();
    return new ClusterStatus.Datanode(
        node.status(),
        node.up,
        node.mode,
        node.space.view(tables.profile),
        extents,
        node.soleReplicas == 0,
        node.mode == NodeMode.DECOMMISSIONING ? extents : 0);
  }

  public ClusterStatus.Space space(Collection<NodeRow> nodes) {
    var sum = new ClusterStatus.Space(0, 0, 0, 0, 0, 0, 0);
    for (var node : nodes) {
      var one = node.space.view(tables.profile);
      sum =
          new ClusterStatus.Space(
              sum.validBytes() + one.validBytes(),
              sum.failedBytes() + one.failedBytes(),
              sum.allocatedBytes() + one.allocatedBytes(),
              sum.promisedBytes() + one.promisedBytes(),
              sum.thinUsedBytes() + one.thinUsedBytes(),
              sum.usedBytes() + one.usedBytes(),
              sum.reserveBytes() + one.reserveBytes());
    }
    return sum;
  }

  private static Replica replica(NodeRow node) {
    return new Replica(node.id(), node.status().address(), node.status().host(), !node.up);
  }

  private static List<String> ids(List<NodeRow> nodes) {
    var ids = new String[nodes.size()];
    Arrays.setAll(ids, at -> nodes.get(at).id());
    return List.of(ids);
  }
}
