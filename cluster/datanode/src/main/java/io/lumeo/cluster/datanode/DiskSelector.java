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
/// unavailable.
final class DiskSelector {
  private final ExtentGeometry geometry;
  private final ReplicaTable table;
  private final ThickSpaceReserver reservations;
  private boolean promotionPending;

  DiskSelector(ExtentGeometry geometry, ReplicaTable table, ThickSpaceReserver reservations) {
    this.reservations = reservations;
    this.geometry = geometry;
    this.table = table;
  }

  /// Selects a disk for a replica that shares no blocks. Among the disks with space for a full
  /// extent, prefers the performance tier, then the fewest replicas per capacity. Falls back to the
  /// emptiest disk.
  AsyncDisk forNew(ReplicaHeader header) throws ClusterException {
    return onlineDisks()
        .filter(disk -> availableBytes(disk, header) >= geometry.extentBytes())
        .min(
            Comparator.comparingInt((AsyncDisk disk) -> preference(disk, header))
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

  /// Selects the target of a move between the tiers. Only a pinned replica may use reserved space,
  /// because any other can stay where it is.
  Optional<AsyncDisk> forTiering(Predicate<AsyncDisk> eligible, ReplicaHeader header) {
    boolean thin = !header.mayTierIntoReservations();
    return onlineDisks()
        .filter(eligible)
        .filter(disk -> usableBytes(disk, thin) >= geometry.extentBytes())
        .max(Comparator.comparingLong(disk -> usableBytes(disk, thin)));
  }

  private Optional<AsyncDisk> emptiest(
      Predicate<AsyncDisk> eligible, ReplicaHeader header, long bytes) {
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

  /// The space of one fast disk as of now. Unpinned replicas count by their data, because the
  /// capacity tier backs the reservations of thick ones.
  PerformanceTierSpace space(AsyncDisk disk) {
    var usage = table.usage(disk);
    long pinnedBytes = usage.pinnedBlocks * geometry.blockBytes();
    return PerformanceTierSpace.of(
        new DatanodeStatus.TierUsage(
            disk.usableCapacityBytes(),
            Math.max(0, disk.usedBytes() - pinnedBytes),
            pinnedBytes,
            usage.pinnedReplicas * geometry.extentBytes()));
  }

  /// The performance tier as the masters must see it. Data that can be demoted is left out, so that
  /// it prevents neither pinning nor placement. Null if no fast disk is online, so that a lost tier
  /// is like none.
  DatanodeStatus.@Nullable TierUsage tier() {
    if (fastDisks().isEmpty()) {
      return null;
    }
    long validBytes = 0;
    long thinBlocks = 0;
    long pinnedBlocks = 0;
    long demotableBytes = 0;
    for (var disk : onlineDisks().toList()) {
      var usage = table.usage(disk);
      if (disk.isPerformance()) {
        validBytes += disk.capacityBytes();
        thinBlocks += usage.blocks - usage.pinnedBlocks;
        pinnedBlocks += usage.pinnedBlocks;
      } else {
        demotableBytes += Math.max(0, usableBytes(disk, true) - geometry.extentBytes());
      }
    }
    return new DatanodeStatus.TierUsage(
        validBytes,
        Math.max(0, thinBlocks * geometry.blockBytes() - demotableBytes),
        pinnedBlocks * geometry.blockBytes(),
        onlineDisks().mapToLong(disk -> table.usage(disk).pinnedReplicas).sum()
            * geometry.extentBytes());
  }

  /// Makes new unpinned extents bypass the performance tier, because a promotion needs its space.
  void setPromotionPending(boolean pending) {
    promotionPending = pending;
  }

  /// Lower is better. A new extent bypasses a fast disk that is nearly full.
  private int preference(AsyncDisk disk, ReplicaHeader header) {
    if (!disk.isPerformance()) {
      return 1;
    }
    return header.pinned() || (!promotionPending && space(disk).admitsNew(geometry.extentBytes()))
        ? 0
        : 2;
  }

  private long availableBytes(AsyncDisk disk, ReplicaHeader header) {
    return reservations.availableBytes(disk, header.thin());
  }

  /// Like [#availableBytes], but only as much as the disk's file system has.
  private long usableBytes(AsyncDisk disk, boolean thin) {
    return Math.min(
        reservations.availableBytes(disk, thin), disk.usableCapacityBytes() - disk.usedBytes());
  }

  private Stream<AsyncDisk> onlineDisks() {
    return table.disks().stream().filter(AsyncDisk::isOnline);
  }
}
