package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.PerformanceTierSpace;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Selects a disk of a datanode for a replica. Space reserved for other replicas counts as
/// unavailable. Has no side effects.
final class DiskSelector {
  private final ExtentGeometry geometry;
  private final ReplicaTable table;
  private final ThickSpaceReserver reservations;

  DiskSelector(ExtentGeometry geometry, ReplicaTable table, ThickSpaceReserver reservations) {
    this.reservations = reservations;
    this.geometry = geometry;
    this.table = table;
  }

  /// Selects a disk for a replica that shares no blocks. Among the disks with space for a full
  /// extent, prefers the performance tier, then the fewest replicas per capacity. Falls back to the
  /// emptiest disk.
  AsyncDisk forNew(ReplicaHeader header) throws ClusterException {
    boolean spaceInTier = !isThinShareFull();
    return onlineDisks()
        .filter(disk -> availableBytes(disk, header) >= geometry.extentBytes())
        .min(
            Comparator.comparing((AsyncDisk disk) -> preference(disk, header, spaceInTier))
                .thenComparingDouble(
                    disk -> (table.usage(disk).replicas + 1.0) / disk.capacityBytes()))
        .or(() -> emptiest(_ -> true, header, 0))
        .orElseThrow(() ->
            new ClusterException(
                Code.FAILED,
                "all disks of this datanode have failed; replace them and restart the datanode"));
  }

  /// Selects a disk to copy a child to, if the parent's disk is unsuitable.
  ///
  /// @param bytes the parent's mapped size
  Optional<AsyncDisk> forCopy(AsyncDisk parentDisk, ReplicaHeader header, long bytes) {
    if (header.pinned() && !parentDisk.isPerformance()) {
      var fast = emptiest(AsyncDisk::isPerformance, header, geometry.extentBytes());
      if (fast.isPresent()) {
        return fast;
      }
    }
    return availableBytes(parentDisk, header) >= geometry.blockBytes()
        ? Optional.empty()
        : other(parentDisk, header, bytes + geometry.blockBytes());
  }

  /// Selects another disk with `bytes` available, preferring the performance tier for a pinned
  /// replica.
  Optional<AsyncDisk> other(AsyncDisk excluded, ReplicaHeader header, long bytes) {
    return emptiest(
            disk -> !disk.equals(excluded) && disk.isPerformance() == header.pinned(),
            header,
            bytes)
        .or(() -> emptiest(disk -> !disk.equals(excluded), header, bytes));
  }

  Optional<AsyncDisk> emptiest(Predicate<AsyncDisk> eligible, ReplicaHeader header, long bytes) {
    return onlineDisks()
        .filter(eligible)
        .filter(disk -> availableBytes(disk, header) >= bytes)
        .max(
            Comparator.comparingLong((AsyncDisk disk) -> availableBytes(disk, header))
                .thenComparingLong(AsyncDisk::freeBytes));
  }

  /// The online disks of the performance tier.
  List<AsyncDisk> fastDisks() {
    return onlineDisks().filter(AsyncDisk::isPerformance).toList();
  }

  /// The space of one fast disk as of now. An unpinned thick replica counts as thin, at full size.
  PerformanceTierSpace space(AsyncDisk disk) {
    var usage = table.usage(disk);
    long pinnedBytes = usage.pinnedReplicas * geometry.extentBytes();
    return PerformanceTierSpace.of(
        new DatanodeStatus.TierUsage(
            disk.usableCapacityBytes(),
            Math.max(0, reservations.occupiedBytes(disk) - pinnedBytes),
            usage.pinnedBlocks * geometry.blockBytes(),
            pinnedBytes));
  }

  /// The usage of the performance tier. It is null if no fast disk is online, so the masters treat
  /// a lost tier like none. Pinned replicas reserve space in it wherever they are.
  DatanodeStatus.@Nullable TierUsage tier() {
    if (fastDisks().isEmpty()) {
      return null;
    }
    long validBytes = 0;
    long blocks = 0;
    long pinnedBlocks = 0;
    long pinnedReplicas = 0;
    for (var disk : onlineDisks().toList()) {
      var usage = table.usage(disk);
      pinnedReplicas += usage.pinnedReplicas;
      if (disk.isPerformance()) {
        validBytes += disk.capacityBytes();
        blocks += usage.blocks;
        pinnedBlocks += usage.pinnedBlocks;
      }
    }
    return new DatanodeStatus.TierUsage(
        validBytes,
        (blocks - pinnedBlocks) * geometry.blockBytes(),
        pinnedBlocks * geometry.blockBytes(),
        pinnedReplicas * geometry.extentBytes());
  }

  /// Lower is better. A new extent bypasses a fast disk that is nearly full.
  private int preference(AsyncDisk disk, ReplicaHeader header, boolean spaceInTier) {
    if (!disk.isPerformance()) {
      return 1;
    }
    return header.pinned() || (spaceInTier && space(disk).admitsNew(geometry.extentBytes()))
        ? 0
        : 2;
  }

  /// Whether another unpinned extent could use space reserved for pinned extents.
  private boolean isThinShareFull() {
    var tier = tier();
    return tier != null
        && tier.thinUsedBytes() + tier.thickReservedBytes() + geometry.extentBytes()
            > tier.validBytes();
  }

  private long availableBytes(AsyncDisk disk, ReplicaHeader header) {
    return reservations.availableBytes(disk, header.thin());
  }

  private Stream<AsyncDisk> onlineDisks() {
    return table.disks().stream().filter(AsyncDisk::isOnline);
  }
}
