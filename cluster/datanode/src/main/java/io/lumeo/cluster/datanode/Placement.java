package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Selects a disk of a datanode for a replica. Space reserved for other replicas counts as
/// unavailable. Has no side effects.
final class Placement {
  private final Geometry geometry;
  private final ReplicaTable table;
  private final Reservations reservations;

  Placement(Geometry geometry, ReplicaTable table, Reservations reservations) {
    this.reservations = reservations;
    this.geometry = geometry;
    this.table = table;
  }

  /// Selects a disk for a replica that shares no blocks. Among the disks with space for a full
  /// extent, prefers the performance tier, then the fewest replicas per capacity. Falls back to the
  /// emptiest disk.
  ActiveDisk forNew(ReplicaHeader header) throws ClusterException {
    boolean performance = header.pinned() || !isThinShareFull();
    return working()
        .filter(disk -> room(disk, header) >= geometry.extentBytes())
        .min(
            Comparator.comparing((ActiveDisk disk) -> disk.isPerformance() != performance)
                .thenComparingDouble(
                    disk -> (table.usage(disk).replicas + 1.0) / disk.capacityBytes()))
        .or(() -> emptiest(_ -> true, header, 0))
        .orElseThrow(() ->
            new ClusterException(
                Code.FAILED,
                "all disks of this datanode have failed; replace them and restart it"));
  }

  /// Selects a disk to copy a child to, if the parent's disk is unsuitable.
  ///
  /// @param bytes the parent's mapped size
  Optional<ActiveDisk> forCopy(ActiveDisk parents, ReplicaHeader header, long bytes) {
    if (header.pinned() && !parents.isPerformance()) {
      var fast = emptiest(ActiveDisk::isPerformance, header, geometry.extentBytes());
      if (fast.isPresent()) {
        return fast;
      }
    }
    return room(parents, header) >= geometry.blockBytes()
        ? Optional.empty()
        : other(parents, header, bytes + geometry.blockBytes());
  }

  /// Selects another disk with `bytes` available, preferring the performance tier for a pinned
  /// replica.
  Optional<ActiveDisk> other(ActiveDisk than, ReplicaHeader header, long bytes) {
    return emptiest(
            disk -> !disk.equals(than) && disk.isPerformance() == header.pinned(), header, bytes)
        .or(() -> emptiest(disk -> !disk.equals(than), header, bytes));
  }

  Optional<ActiveDisk> emptiest(Predicate<ActiveDisk> suits, ReplicaHeader header, long bytes) {
    return working()
        .filter(suits)
        .filter(disk -> room(disk, header) >= bytes)
        .max(
            Comparator.comparingLong((ActiveDisk disk) -> room(disk, header))
                .thenComparingLong(ActiveDisk::freeBytes));
  }

  /// The usage of the performance tier, or null if there is none. Pinned replicas reserve space in
  /// it wherever they are.
  DatanodeStatus.@Nullable Tier tier() {
    if (table.disks().stream().noneMatch(ActiveDisk::isPerformance)) {
      return null;
    }
    long validBytes = 0;
    long blocks = 0;
    long pinnedBlocks = 0;
    long pinnedReplicas = 0;
    for (var disk : working().toList()) {
      var usage = table.usage(disk);
      pinnedReplicas += usage.pinnedReplicas;
      if (disk.isPerformance()) {
        validBytes += disk.capacityBytes();
        blocks += usage.blocks;
        pinnedBlocks += usage.pinnedBlocks;
      }
    }
    return new DatanodeStatus.Tier(
        validBytes,
        (blocks - pinnedBlocks) * geometry.blockBytes(),
        pinnedBlocks * geometry.blockBytes(),
        pinnedReplicas * geometry.extentBytes());
  }

  /// Whether another unpinned extent could use space reserved for pinned extents.
  private boolean isThinShareFull() {
    var tier = tier();
    return tier != null
        && tier.thinUsedBytes() + tier.thickReservedBytes() + geometry.extentBytes()
            > tier.validBytes();
  }

  private long room(ActiveDisk disk, ReplicaHeader header) {
    return reservations.roomBytes(disk, header.thin());
  }

  private Stream<ActiveDisk> working() {
    return table.disks().stream().filter(ActiveDisk::works);
  }
}
