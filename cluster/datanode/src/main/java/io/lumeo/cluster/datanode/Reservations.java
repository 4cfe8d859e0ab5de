package io.lumeo.cluster.datanode;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.store.ExtentStore;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/// Prevents thin replicas from using space that is reserved for thick extents.
///
/// A thick replica reserves space on its own disk. One that the masters have placed here but not
/// yet created needs a full extent on any disk.
final class Reservations {
  private static final long UNLIMITED = Long.MAX_VALUE;

  private final Geometry geometry;
  private final ReplicaTable table;
  private final BlockCounts counts;
  private long toldBytes;

  Reservations(Geometry geometry, ReplicaTable table, BlockCounts counts) {
    this.geometry = geometry;
    this.table = table;
    this.counts = counts;
  }

  /// Sets the space that the masters have reserved here for existing and future thick extents.
  void told(long reservedBytes) {
    toldBytes = reservedBytes;
  }

  /// The space available to a replica on a disk where it has no reservation.
  long roomBytes(ActiveDisk disk, boolean thin) {
    return Math.max(0, spareBytes(disk) - (thin ? awaitedBytes(disk) : 0));
  }

  /// Claims space for up to `blocks` new blocks, or as much as is available.
  Claim claim(ActiveDisk disk, boolean thin, long blocks) {
    if (!thin) {
      return new Claim(disk, 0, UNLIMITED);
    }
    long awaitedBytes = awaitedBytes(disk);
    long roomBlocks = Math.max(0, spareBytes(disk) - awaitedBytes) / geometry.blockBytes();
    return blocks <= roomBlocks || awaitedBytes + unfilledBytes(disk) == 0
        ? new Claim(disk, blocks, UNLIMITED)
        : new Claim(disk, roomBlocks, roomBlocks);
  }

  /// Changes one block if space is available.
  CompletableFuture<Done> changeBlock(
      ActiveDisk disk, boolean thin, long pid, long offset, ActiveDisk.Action action) {
    var claim = claim(disk, thin, 1);
    return claim.change(store -> {
      claim.spend(store, pid, offset, geometry.blockBytes(), false);
      action.on(store);
      return Done.DONE;
    });
  }

  /// Recounts blocks. Until then, new data of thick replicas counts as both used and reserved.
  CompletableFuture<Done> recount() {
    return counts.refresh();
  }

  /// How many blocks a range touches.
  long blocks(long offset, long lengthBytes) {
    return Math.ceilDiv(offset + lengthBytes, geometry.blockBytes())
        - offset / geometry.blockBytes();
  }

  /// Disk space claimed for one store call.
  final class Claim {
    private final ActiveDisk disk;
    private final long blocks;
    private long leftBlocks;
    private boolean exceeded;

    private Claim(ActiveDisk disk, long blocks, long leftBlocks) {
      this.disk = disk;
      this.blocks = blocks;
      this.leftBlocks = leftBlocks;
      table.usage(disk).claimedBlocks += blocks;
    }

    /// Runs the call and releases the claim. Called once.
    <T> CompletableFuture<T> change(ActiveDisk.Call<T> call) {
      return disk.change(call).whenComplete((_, _) -> table.usage(disk).claimedBlocks -= blocks);
    }

    /// Called within the store call before each change. Reads mappings only when space is low.
    void spend(ExtentStore store, long pid, long offset, long lengthBytes, boolean punch)
        throws IOException {
      if (leftBlocks == UNLIMITED) {
        return;
      }
      long needed = store.blocksNeeded(pid, offset, lengthBytes, punch);
      if (needed > leftBlocks) {
        disk.flushNow(store); // ends the sharing of blocks whose other owner is gone
        needed = store.blocksNeeded(pid, offset, lengthBytes, punch);
      }
      if (needed > leftBlocks) {
        exceeded = true;
        throw new StorageException.OutOfSpace(
            ("disk %s is full except for space reserved for thick volumes; delete unneeded"
                + " data or add a disk")
                .formatted(disk.name()));
      }
      leftBlocks -= needed;
    }

    /// Whether it has refused a change.
    boolean isExceeded() {
      return exceeded;
    }
  }

  /// The reserved but unused space of the thick replicas on a disk.
  private long unfilledBytes(ActiveDisk disk) {
    var usage = table.usage(disk);
    return usage.thickReplicas * geometry.extentBytes() - usage.thickBlocks * geometry.blockBytes();
  }

  /// Negative if the thick replicas on the disk do not fit, and some will have to move.
  private long spareBytes(ActiveDisk disk) {
    return disk.freeBytes()
        - unfilledBytes(disk)
        - table.usage(disk).claimedBlocks * geometry.blockBytes();
  }

  /// The space that a disk must keep for future thick extents that do not fit on other disks.
  private long awaitedBytes(ActiveDisk disk) {
    long extentBytes = geometry.extentBytes();
    long absentBytes = toldBytes;
    long elsewhereBytes = 0;
    for (var other : table.disks()) {
      absentBytes -= table.usage(other).thickReplicas * extentBytes;
      if (other.works() && !other.equals(disk)) {
        long spareBytes = spareBytes(other);
        long leastBytes = -table.usage(other).thickReplicas * extentBytes;
        elsewhereBytes +=
            Math.max(leastBytes, Math.floorDiv(spareBytes, extentBytes) * extentBytes);
      }
    }
    return Math.max(0, Math.max(0, absentBytes) - elsewhereBytes);
  }
}
