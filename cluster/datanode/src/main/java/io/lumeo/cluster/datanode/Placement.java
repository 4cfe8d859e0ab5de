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

/// Chooses among the disks of a datanode. Room that is reserved for others is not room. It changes
/// nothing.
final class Placement {
  private final Geometry geometry;
  private final ReplicaTable table;
  private final Reservations reservations;

  Placement(Geometry geometry, ReplicaTable table, Reservations reservations) {
    this.reservations = reservations;
    this.geometry = geometry;
    this.table = table;
  }

  /// For a replica that shares nothing: a disk with room for all of it, in the performance tier if
  /// possible, and there the one with the fewest replicas for its size. Else the emptiest.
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

  /// Where a child is better off than beside its parent, although it must be copied there.
  ///
  /// @param bytes what the parent maps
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

  /// Another disk with so much room; for a pinned replica of the performance tier if possible.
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

  /// The performance tier, or null if the datanode has none. Pinned replicas reserve their room in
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

  /// Whether one more extent that is not pinned could take room that pinned ones have reserved.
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
