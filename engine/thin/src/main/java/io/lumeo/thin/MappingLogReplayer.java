package io.lumeo.thin;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.thin.log.MappingLogHeader;
import io.lumeo.thin.log.MappingLogHeader.LoggedCommit;
import io.lumeo.thin.log.MappingLogRecord;
import io.lumeo.thin.log.MappingLogRecord.MapBlock;
import io.lumeo.thin.log.MappingLogRecord.UnmapBlocks;
import io.lumeo.thin.log.MappingLogStore;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.metadata.PoolMetadata;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Optional;

/// Commits the mappings that a killed process has logged, before its pool is opened. A replay can
/// itself be killed and repeated. Not thread-safe.
public record MappingLogReplayer(
    MappingLogStore store, BlockDevice metadata, BlockDevice data, PoolOptions options) {

  /// Whether the log was left by a pool that was not closed cleanly.
  public static boolean isPending(BlockDevice log) throws IOException {
    return MappingLogHeader.isInUse(log);
  }

  /// Leaves a log unused, once it is replayed or its clients are detached.
  public static void dismiss(BlockDevice log) throws IOException {
    MappingLogHeader.markUnused(log);
  }

  /// Replays a pending log, and returns the number of its changes.
  ///
  /// @throws StorageException.OutOfSpace if the disk is full; the log stays valid
  /// @throws IOException if the log is rejected, now and in any later attempt. The pool then has
  ///   all flushed writes, but may lack completed ones
  public long replay() throws IOException {
    try {
      return replay(MappingLogHeader.read(store.file()));
    } catch (StorageException.OutOfSpace e) {
      throw e;
    } catch (IOException e) {
      // The kernel reports a failed writeback only once.
      try (Closeable _ = () -> MappingLogHeader.markInvalid(store.file())) {
        throw e;
      }
    }
  }

  private long replay(MappingLogHeader header) throws IOException {
    require(
        store.cacheId().equals(Optional.of(header.cacheId())),
        "the machine has restarted, the disk was remounted, or the pool is a copy");
    var superblock = LoggedCommit.hash(metadata);
    var base =
        header.pending().superblock().equals(superblock) ? header.pending() : header.committed();
    require(
        base.superblock().equals(superblock)
            && (header.metadataVersion() == MappingLogHeader.CHANGING
                || header.metadataVersion() == store.metadataVersion()),
        "another program has changed the pool");
    store.flushAll();

    long ringBytes = store.file().sizeBytes() - MappingLogHeader.BYTES;
    require(
        ringBytes >= MappingLogRecord.BYTES && ringBytes < MappingLogStore.DEFAULT_BYTES,
        "it has a wrong size");
    var ring = MemorySegment.ofArray(new byte[(int) ringBytes]);
    store.file().read(MappingLogHeader.BYTES, ring);
    var pool = PoolMetadata.open(metadata, options.metadataCacheBytes(), true);
    long end = base.position();
    for (var record = MappingLogRecord.read(ring, end);
        record.isPresent();
        record = MappingLogRecord.read(ring, ++end)) {
      apply(record.get(), pool);
    }
    if (pool.isChanged()) {
      var sealed = pool.seal();
      new MappingLogHeader(
              header.cacheId(),
              MappingLogHeader.CHANGING,
              base,
              new LoggedCommit(LoggedCommit.hash(sealed.superblock()), end))
          .write(store.file());
      sealed.write();
      if (options.punchesFreedBlocks()) {
        CommitCoordinator.discard(
            sealed.freed(), blockBytes(pool), (from, to) -> punch(pool, from, to));
      }
    }
    return end - base.position();
  }

  private void apply(MappingLogRecord record, PoolMetadata pool) throws IOException {
    var device = pool.device(record.device());
    switch (record) {
      case UnmapBlocks(_, long begin, long end) -> pool.unmap(device, begin, end);
      case MapBlock(_, long virtualBlock, long block) -> {
        require(
            block >= 0 && block < pool.dataBlocks() && pool.usedDataBlocks(block, block + 1) == 0,
            "it maps a block that is not free");
        // thin_trim discards the blocks that the last commit leaves free, and writes no metadata.
        require(
            hasData(block * blockBytes(pool), blockBytes(pool)),
            "another program has discarded its data");
        long old = pool.lookup(device, virtualBlock);
        if (old == BlockMapping.HOLE) {
          pool.provision(device, virtualBlock, block);
        } else {
          pool.unshare(device, virtualBlock, block, BlockMapping.dataBlock(old));
        }
      }
    }
  }

  private void punch(PoolMetadata pool, long begin, long end) throws IOException {
    require(pool.usedDataBlocks(begin, end) == 0, "it frees a block that is in use");
    data.discard(begin * blockBytes(pool), (end - begin) * blockBytes(pool));
  }

  private boolean hasData(long offset, long lengthBytes) throws IOException {
    return !DataBlockInitializer.isZeroed(data, offset, lengthBytes);
  }

  private static long blockBytes(PoolMetadata pool) {
    return (long) pool.dataBlockSectors() * BlockDevice.SECTOR_BYTES;
  }

  private static void require(boolean condition, String otherwise) throws StorageException {
    if (!condition) {
      throw new StorageException.Damaged(otherwise);
    }
  }
}
