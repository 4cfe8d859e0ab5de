package io.lumeo.cluster.store;

import io.lumeo.block.StorageException;
import io.lumeo.thin.ThinPool;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.List;

/// Accounts for the space of a store. A write first claims the data blocks that it may need, so it
/// never fails halfway for lack of space. Thread-safe.
final class ExtentStoreSpaceManager {
  private static final System.Logger LOG =
      System.getLogger(ExtentStoreSpaceManager.class.getName());

  /// The initial size of the pool's metadata, and the increment when less than half of this is
  /// free.
  static final long METADATA_STEP_BYTES = 16L << 20;

  /// File system space that a multi-block write leaves free for concurrent writers.
  private static final long FILE_SYSTEM_MARGIN_BYTES = 4L << 20;

  /// Counts the new blocks that a write needs.
  @FunctionalInterface
  interface BlockDemand {
    long blocks() throws IOException;
  }

  private final ThinPool pool;
  private final ExtentStoreFileSet files;
  private final long blockBytes;
  private volatile long totalBlocks;
  private volatile long usedBlocks;
  private volatile long snapshotTicksLeft;
  private volatile boolean metadataLow;
  private long claimedBlocks;

  ExtentStoreSpaceManager(ThinPool pool, ExtentStoreFileSet files) {
    this.pool = pool;
    this.files = files;
    this.blockBytes = pool.status().dataBlockBytes();
    refreshUsage();
  }

  long capacityBytes() {
    return totalBlocks * blockBytes;
  }

  /// The file system's free space is rounded down by up to 3 %, so that other writers do not change
  /// every heartbeat.
  long usableCapacityBytes() {
    long free = Math.max(0, files.recentUsableBytes() - FILE_SYSTEM_MARGIN_BYTES) / blockBytes;
    long step = Math.max(1, Long.highestOneBit(free) / 32);
    return Math.min(totalBlocks, usedBlocks + free / step * step) * blockBytes;
  }

  long usedBytes() {
    return usedBlocks * blockBytes;
  }

  long snapshotTicksLeft() {
    return snapshotTicksLeft;
  }

  /// Reserves file system space for everything that is overwritten in place. A sparse copy of the
  /// files has lost it wherever they hold zeroes. Without enough space the store still opens, since
  /// it may hold the only replicas.
  void reserve() throws IOException {
    try {
      for (var part :
          List.of(
              ExtentStoreFileType.LOG, ExtentStoreFileType.METADATA, ExtentStoreFileType.EXTENTS)) {
        var file = files.get(part);
        if (file.sizeBytes() > 0) {
          file.allocate(0, file.sizeBytes());
        }
      }
      reserveUsedBlocks(0, totalBlocks);
    } catch (StorageException.OutOfSpace e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot reserve disk space for an extent store, so a later write may take the"
              + " store offline: {0}",
          e.getMessage());
    }
  }

  /// Bisects the range, so that a long run of used blocks takes few system calls.
  private void reserveUsedBlocks(long begin, long end) throws IOException {
    long used = pool.usedDataBlocks(begin, end);
    if (used == end - begin) {
      long offset = begin * blockBytes;
      long length = used * blockBytes;
      files.get(ExtentStoreFileType.DATA).allocate(offset, length);
      files
          .get(ExtentStoreFileType.CHECKSUMS)
          .allocate(
              offset / ChecksummedDevice.DATA_BYTES_PER_CHECKSUM_BYTE,
              length / ChecksummedDevice.DATA_BYTES_PER_CHECKSUM_BYTE);
    } else if (used > 0) {
      long middle = (begin + end) / 2;
      reserveUsedBlocks(begin, middle);
      reserveUsedBlocks(middle, end);
    }
  }

  /// Claims blocks for a write that touches `touchedBlocks`; counts exactly only when space is
  /// short. Returns how many to [#release].
  ///
  /// @throws StorageException.OutOfSpace if the pool or the file system has too few
  long claim(long touchedBlocks, BlockDemand need) throws IOException {
    // One block is refused by the file system itself, before anything is changed.
    long onDisk = touchedBlocks <= 1 ? Long.MAX_VALUE : blocksLeftInFileSystem();
    if (tryClaim(touchedBlocks, onDisk)) {
      return touchedBlocks;
    }
    long needed = need.blocks();
    if (needed > 0) {
      awaitClaim(needed, onDisk);
    }
    return needed;
  }

  /// Claims blocks if `headroomBlocks` more would remain in the pool and in the file system. Never
  /// waits. If it returns true, the caller must [#release] them.
  boolean tryClaimSpareBlocks(int blocks, long headroomBlocks) throws IOException {
    long onDisk = blocksLeftInFileSystem();
    synchronized (this) {
      return tryClaim(blocks, Math.min(totalBlocks - usedBlocks, onDisk) - headroomBlocks);
    }
  }

  private long blocksLeftInFileSystem() throws IOException {
    return (files.usableBytes() - FILE_SYSTEM_MARGIN_BYTES) / blockBytes;
  }

  private synchronized boolean tryClaim(long blocks, long limit) {
    if (claimedBlocks + blocks > Math.min(totalBlocks - usedBlocks, limit)) {
      return false;
    }
    claimedBlocks += blocks;
    return true;
  }

  /// Waits for the writes under way, which may have claimed more than they need.
  private synchronized void awaitClaim(long blocks, long onDisk) throws IOException {
    while (!tryClaim(blocks, onDisk)) {
      if (claimedBlocks == 0 || blocks > Math.min(totalBlocks - usedBlocks, onDisk)) {
        throw new StorageException.OutOfSpace(
            "no space in %s for %d more bytes: %s is full; delete unneeded data or add a disk"
                .formatted(
                    files.get(ExtentStoreFileType.DATA).name(),
                    blocks * blockBytes,
                    blocks > onDisk ? "its file system" : "the store"));
      }
      try {
        wait();
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while waiting for other writes");
      }
    }
  }

  /// Ends a claim, whether it was used or not.
  synchronized void release(long blocks) {
    refreshUsage();
    claimedBlocks -= blocks;
    notifyAll();
  }

  /// Updates the cached usage from the pool's status.
  synchronized void refreshUsage() {
    var status = pool.status();
    totalBlocks = status.dataTotalBlocks();
    usedBlocks = status.dataUsedBlocks();
    snapshotTicksLeft = status.snapshotTicksLeft();
    metadataLow =
        status.metadataTotalBytes() - status.metadataUsedBytes() < METADATA_STEP_BYTES / 2;
  }

  /// Grows the pool's metadata ahead of need, and preallocates it so that a commit cannot run out
  /// of space. Must not run concurrently with pool changes.
  void growMetadataIfLow() throws IOException {
    if (!metadataLow) {
      return;
    }
    var file = files.get(ExtentStoreFileType.METADATA);
    long size = pool.status().metadataTotalBytes();
    try {
      file.growTo(size + METADATA_STEP_BYTES);
      file.allocate(size, METADATA_STEP_BYTES);
    } catch (StorageException.OutOfSpace e) {
      // The remaining space lasts long; after that, the pool rejects changes that need more.
      LOG.log(System.Logger.Level.DEBUG, "cannot grow the metadata: {0}", e.getMessage());
      return;
    }
    pool.extendMetadata(size + METADATA_STEP_BYTES);
    refreshUsage();
  }
}
