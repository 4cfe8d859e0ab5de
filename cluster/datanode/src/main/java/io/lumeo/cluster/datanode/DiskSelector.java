package io.lumeo.cluster.datanode;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.util.Comparator;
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
    boolean performance = header.pinned() || !isThinShareFull();
    return onlineDisks()
        .filter(disk -> availableBytes(disk, header) >= geometry.extentBytes())
        .min(
            Comparator.comparing((AsyncDisk disk) -> disk.isPerformance() != performance)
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

  /// The usage of the performance tier, or null if there is none. Pinned replicas reserve space in
  /// it wherever they are.
  DatanodeStatus.@Nullable TierUsage tier() {
    if (table.disks().stream().noneMatch(AsyncDisk::isPerformance)) {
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
