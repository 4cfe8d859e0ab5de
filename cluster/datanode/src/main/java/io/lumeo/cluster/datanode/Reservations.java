package io.lumeo.cluster.datanode;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.store.ExtentStore;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/// Keeps thin replicas out of the room that thick extents have yet to fill.
///
/// A thick replica has its room on its own disk. One that is not here yet, of which only the
/// masters know, needs a whole extent on any disk.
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

  /// Takes what the masters have reserved here, for thick extents that are here or to come.
  void told(long reservedBytes) {
    toldBytes = reservedBytes;
  }

  /// What a replica may take of a disk that it has no reservation on.
  long roomBytes(ActiveDisk disk, boolean thin) {
    return Math.max(0, spareBytes(disk) - (thin ? awaitedBytes(disk) : 0));
  }

  /// Sets room aside for changes that need at most so many new blocks, or as much as there is.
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

  /// Makes a change to one block, if there is room for it.
  CompletableFuture<Done> changeBlock(
      ActiveDisk disk, boolean thin, long pid, long offset, ActiveDisk.Action action) {
    var claim = claim(disk, thin, 1);
    return claim.change(store -> {
      claim.spend(store, pid, offset, geometry.blockBytes(), false);
      action.on(store);
      return Done.DONE;
    });
  }

  /// What thick replicas have written since they were last counted seems both used and reserved.
  /// This ends that.
  CompletableFuture<Done> recount() {
    return counts.refresh();
  }

  /// How many blocks a range touches.
  long blocks(long offset, long lengthBytes) {
    return Math.ceilDiv(offset + lengthBytes, geometry.blockBytes())
        - offset / geometry.blockBytes();
  }

  /// Room on a disk for one call of its store.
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

    /// Makes the call, and gives the claim back. Called once.
    <T> CompletableFuture<T> change(ActiveDisk.Call<T> call) {
      return disk.change(call).whenComplete((_, _) -> table.usage(disk).claimedBlocks -= blocks);
    }

    /// Called within the call, before each change. Looks at mappings only when room is short.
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
            "disk %s is full but for what thick volumes have reserved; delete what is not needed, or add a disk"
                .formatted(disk.name()));
      }
      leftBlocks -= needed;
    }

    /// Whether it has refused a change.
    boolean isExceeded() {
      return exceeded;
    }
  }

  /// What the thick replicas on a disk may still take.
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

  /// What a disk must keep for the thick extents to come that the other disks cannot take.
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
