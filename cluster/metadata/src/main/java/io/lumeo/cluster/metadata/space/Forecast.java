package io.lumeo.cluster.metadata.space;

import io.lumeo.cluster.metadata.Provisioning;
import io.lumeo.cluster.metadata.rules.Transaction;
import io.lumeo.cluster.metadata.rules.VolumeChanges;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.NodeRow;
import io.lumeo.cluster.metadata.tables.Place;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.metadata.tables.Views;
import io.lumeo.cluster.metadata.tables.VolumeRow;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.VolumeChange;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.Explanation;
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
public final class Forecast {
  private final Tables tables;

  public Forecast(Tables tables) {
    this.tables = tables;
  }

  /// Estimates the effect of a change, assuming that its volumes are drained.
  ///
  /// @throws ClusterException if the change would be rejected
  public Explanation.Effect preview(VolumeChange change) throws ClusterException {
    return tryOut(change, VolumeChanges.Scrutiny.DRAINED, null);
  }

  /// Explains a volume's space usage.
  ///
  /// @throws ClusterException `NOT_FOUND` if the volume does not exist
  public Explanation explain(String uuidOrName) throws ClusterException {
    var found = tables.find(uuidOrName);
    var row = found == null ? tables.volume(uuidOrName) : found;
    var uuid = row.uuid();
    var name = row.uuid() + "-copy";
    while (tables.find(name) != null) {
      name += "+";
    }
    var tags = new TreeSet<String>();
    return new Explanation(
        new Views(tables).info(row),
        parts(row),
        effect(
            new VolumeChange.Snapshot(
                List.of(new VolumeChange.SnapshotOf(uuid, name, name, tags)))),
        effect(new VolumeChange.Clone(uuid, name, name, false, tags)),
        effect(new VolumeChange.Clone(uuid, name, name, true, tags)),
        effect(new VolumeChange.Delete(uuid)),
        diskLosses(row));
  }

  /// Estimates the effect even of a change that would be rejected, where possible.
  private Explanation.Effect effect(VolumeChange change) {
    try {
      return preview(change);
    } catch (ClusterException refusal) {
      try {
        return tryOut(change, VolumeChanges.Scrutiny.FORCED, refusal.getMessage());
      } catch (ClusterException impossible) {
        return new Explanation.Effect(0, 0, 0, impossible.getMessage());
      }
    }
  }

  private Explanation.Effect tryOut(
      VolumeChange change, VolumeChanges.Scrutiny scrutiny, @Nullable String refusal)
      throws ClusterException {
    long allocatedBytes = allocatedBytes();
    long settledBytes = tables.ledger.settledBytes;
    var transaction = new Transaction(tables);
    try {
      new VolumeChanges(tables, transaction, Instant.EPOCH, scrutiny).apply(change);
      return new Explanation.Effect(
          allocatedBytes() - allocatedBytes,
          tables.ledger.settledBytes - settledBytes + inheritedBytes(transaction.released()),
          firstWriteBytes(transaction.newlyShared()),
          refusal);
    } finally {
      transaction.rollBack();
    }
  }

  private long allocatedBytes() {
    return new Views(tables).space(tables.nodes.values()).allocatedBytes();
  }

  /// Returns the space of deleted extents that stays in use and is charged to a thin successor. If
  /// the successor is ambiguous, a thin one is assumed, so that freed space is never overestimated.
  private long inheritedBytes(Map<ExtentRow, Integer> released) {
    long blocks = 0;
    for (var entry : released.entrySet()) {
      var extent = entry.getKey();
      if (extent.referrers == 0) {
        for (long place : extent.places) {
          int shared = Place.sharedBlocks(place);
          if (shared > 0 && hasThinHeir(extent, entry.getValue(), tables.ledger.nodeOf(place))) {
            blocks += shared;
          }
        }
      }
    }
    return blocks * tables.geometry.blockBytes();
  }

  /// Any newer extent in the same slot may inherit blocks: siblings still share those of a deleted
  /// parent.
  private static boolean hasThinHeir(ExtentRow extent, int slot, NodeRow node) {
    return extent.lineage.members.values().stream()
        .filter(row -> slot < row.slots.length)
        .map(row -> row.slots[slot])
        .anyMatch(other ->
            other.pid > extent.pid
                && other.placeOf(node) >= 0
                && other.admitted() == Provisioning.THIN);
  }

  private long firstWriteBytes(Map<VolumeRow, BitSet> newlyShared) {
    long bytes = 0;
    for (var entry : newlyShared.entrySet()) {
      var row = entry.getKey();
      if (!row.volume.snapshot()) {
        boolean thin = row.volume.claim() == Provisioning.THIN;
        long stepBytes = thin ? tables.geometry.blockBytes() : tables.geometry.extentBytes();
        bytes += stepBytes * row.lineage.replicas * entry.getValue().cardinality();
      }
    }
    return bytes;
  }

  private List<Explanation.Part> parts(VolumeRow row) {
    var parts = new ArrayList<Explanation.Part>();
    for (boolean shared : new boolean[] {false, true}) {
      for (boolean thin : new boolean[] {false, true}) {
        var extents =
            Arrays.stream(row.slots)
                .filter(extent -> extent.isThin() == thin && (extent.referrers > 1) == shared)
                .toList();
        if (!extents.isEmpty()) {
          parts.add(
              new Explanation.Part(
                  thin,
                  shared,
                  extents.size(),
                  extents.stream().mapToInt(extent -> extent.places.length).sum(),
                  extents.stream().mapToLong(ExtentRow::heldBlocks).sum(),
                  extents.stream().mapToLong(tables.ledger::costBytes).sum()));
        }
      }
    }
    return List.copyOf(parts);
  }

  /// The masters do not know which disk of a datanode holds a replica, so they count all of them.
  private List<Explanation.DiskLoss> diskLosses(VolumeRow row) {
    long validBytes = new Views(tables).space(tables.nodes.values()).validBytes();
    var losses = new ArrayList<Explanation.DiskLoss>();
    for (var node : tables.nodes.values()) {
      var here = Arrays.stream(row.slots).filter(extent -> extent.placeOf(node) >= 0).toList();
      long only =
          here.stream()
              .filter(each -> each.isCurrentOn(node) && each.currentReplicas() == 1)
              .count();
      for (var disk : node.status().disks()) {
        if (disk.failure() == null) {
          losses.add(
              new Explanation.DiskLoss(
                  node.id(),
                  disk.name(),
                  here.size(),
                  (int) only,
                  validBytes - disk.capacityBytes(),
                  only == 0 && isReplaceable(node, disk, row.lineage.replicas)));
        }
      }
    }
    return List.copyOf(losses);
  }

  /// Whether the data that does not fit on the datanode's other disks would fit on other datanodes.
  private boolean isReplaceable(NodeRow node, DatanodeStatus.Disk disk, int replicas) {
    long homelessBytes =
        node.space.committedBytes() - (node.space.validBytes() - disk.capacityBytes());
    var others =
        tables.nodes.values().stream()
            .filter(other -> other != node && other.takesReplicas())
            .map(other -> other.space)
            .toList();
    long freeBytes =
        others.stream()
            .mapToLong(each -> Math.max(0, each.validBytes() - each.committedBytes()))
            .sum();
    return homelessBytes <= 0 || (others.size() >= replicas && freeBytes >= homelessBytes);
  }
}
