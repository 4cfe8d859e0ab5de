package io.lumeo.cluster.datanode;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.DatanodeRequest.Mutation;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.store.ExtentStore;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Prevents thin replicas from using space that is reserved for thick extents.
///
/// A thick replica reserves space on its own disk. One that the masters have placed here but not
/// yet created needs a full extent on any disk. An unpinned replica on a fast disk can be demoted,
/// so whole free extents on other disks may back its reservation instead.
final class ThickSpaceReserver {
  private static final long UNLIMITED = Long.MAX_VALUE;

  private final ExtentGeometry geometry;
  private final ReplicaTable table;
  private final ReplicaBlockCounter counts;
  private long masterReservedBytes;

  ThickSpaceReserver(ExtentGeometry geometry, ReplicaTable table, ReplicaBlockCounter counts) {
    this.geometry = geometry;
    this.table = table;
    this.counts = counts;
  }

  /// Sets the space that the masters have reserved here for existing and future thick extents.
  void setReservedBytes(long reservedBytes) {
    masterReservedBytes = reservedBytes;
  }

  /// The space available to a replica on a disk where it has no reservation.
  long availableBytes(AsyncDisk disk, boolean thin) {
    return Math.max(
        0, spareBytes(disk) + backedElsewhereBytes(disk) - (thin ? incomingBytes(disk) : 0));
  }

  /// Claims space for up to `blocks` new blocks, or as much as is available.
  SpaceClaim claim(AsyncDisk disk, boolean thin, long blocks) {
    if (!thin) {
      return new SpaceClaim(disk, 0, UNLIMITED);
    }
    long availableBlocks = availableBytes(disk, true) / geometry.blockBytes();
    return blocks <= availableBlocks || incomingBytes(disk) + unfilledBytes(disk) == 0
        ? new SpaceClaim(disk, blocks, UNLIMITED)
        : new SpaceClaim(disk, availableBlocks, availableBlocks);
  }

  /// Changes whole blocks if space is available for all of them.
  CompletableFuture<Ack> changeBlocks(
      AsyncDisk disk, boolean thin, long pid, BlockRun run, AsyncDisk.StoreAction action) {
    var claim = claim(disk, thin, run.count());
    return claim.change(
        AsyncTaskQueue.NO_VOLUME,
        store -> {
          claim.consume(store, pid, run.offset(geometry), run.lengthBytes(geometry), false);
          action.run(store);
          return Ack.OK;
        });
  }

  /// Recounts blocks. Until then, new data of thick replicas counts as both used and reserved.
  CompletableFuture<Ack> recount() {
    return counts.refresh();
  }

  /// The most new blocks that these changes can need. A trim writes only its edges.
  long blocks(List<Mutation> changes) {
    long blocks = 0;
    for (var change : changes) {
      long end = change.offset() + ReplicaWriteSession.lengthBytes(change);
      long touched =
          Math.ceilDiv(end, geometry.blockBytes()) - change.offset() / geometry.blockBytes();
      blocks += ReplicaWriteSession.punches(change) ? Math.min(2, touched) : touched;
    }
    return blocks;
  }

  /// Disk space claimed for one store call.
  final class SpaceClaim {
    private final AsyncDisk disk;
    private final long blocks;
    private long leftBlocks;
    private boolean exceeded;

    private SpaceClaim(AsyncDisk disk, long blocks, long leftBlocks) {
      this.disk = disk;
      this.blocks = blocks;
      this.leftBlocks = leftBlocks;
      table.usage(disk).claimedBlocks += blocks;
    }

    /// Runs the call and releases the claim. Called once.
    <T> CompletableFuture<T> change(long volume, AsyncDisk.StoreCall<T> call) {
      return disk.change(volume, call)
          .whenComplete((_, _) -> table.usage(disk).claimedBlocks -= blocks);
    }

    /// Called within the store call before each change. Reads mappings only when space is low.
    void consume(ExtentStore store, long pid, long offset, long lengthBytes, boolean punch)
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
  private long unfilledBytes(AsyncDisk disk) {
    var usage = table.usage(disk);
    return usage.thickReplicas * geometry.extentBytes() - usage.thickBlocks * geometry.blockBytes();
  }

  /// Negative if the thick replicas on the disk do not fit, and some will have to move.
  private long spareBytes(AsyncDisk disk) {
    return disk.freeBytes()
        - unfilledBytes(disk)
        - table.usage(disk).claimedBlocks * geometry.blockBytes();
  }

  /// The space that a disk must keep for future thick extents that do not fit on other disks.
  private long incomingBytes(AsyncDisk disk) {
    return Math.max(0, -surplusElsewhereBytes(disk));
  }

  /// The part of a fast disk's reservations that it need not keep itself.
  private long backedElsewhereBytes(AsyncDisk disk) {
    if (!disk.isPerformance()) {
      return 0;
    }
    var usage = table.usage(disk);
    long ofPinnedBytes =
        usage.pinnedReplicas * geometry.extentBytes() - usage.pinnedBlocks * geometry.blockBytes();
    return Math.max(0, Math.min(unfilledBytes(disk) - ofPinnedBytes, surplusElsewhereBytes(disk)));
  }

  /// The whole extents that are spare on the other disks, less those of future thick extents.
  private long surplusElsewhereBytes(AsyncDisk disk) {
    long extentBytes = geometry.extentBytes();
    long absentBytes = masterReservedBytes;
    long elsewhereBytes = 0;
    for (var other : table.disks()) {
      absentBytes -= table.usage(other).thickReplicas * extentBytes;
      if (other.isOnline() && !other.equals(disk)) {
        long spareBytes = spareBytes(other);
        long minBytes = -table.usage(other).thickReplicas * extentBytes;
        elsewhereBytes += Math.max(minBytes, Math.floorDiv(spareBytes, extentBytes) * extentBytes);
      }
    }
    return elsewhereBytes - Math.max(0, absentBytes);
  }
}
