package io.lumeo.thin;

import io.lumeo.block.StorageException;
import io.lumeo.thin.checksum.VerifiedDisk;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.ThinDeviceState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Applies the rules of [PoolChecksums] that depend on mappings. It does nothing in a pool whose
/// data device is not a [VerifiedDisk]. Thread-safe.
///
/// After a crash, only a block that one writable device has to itself can have stale checksums.
/// Until [#dropStale] has visited them all, such blocks are read without verification, and no block
/// becomes shared or read-only.
public final class ChecksumCoordinator {
  /// Bounds the time for which the metadata is locked.
  private static final int STEP_BLOCKS = 4096;

  private final PoolState pool;
  private final @Nullable VerifiedDisk disk;
  private final CompletableFuture<Boolean> staleDropped = new CompletableFuture<>();

  ChecksumCoordinator(PoolState pool) {
    this.pool = pool;
    this.disk = pool.data instanceof VerifiedDisk verified ? verified : null;
    if (disk == null || !disk.checksums().needsRecovery() || pool.options().readOnly()) {
      staleDropped.complete(true);
    }
  }

  /// Drops the checksums that a crash may have left stale. It reads no data, and only the metadata
  /// that these devices do not share. Call once, if the checksums need a recovery.
  ///
  /// @param writable all devices that are not read-only snapshots
  /// @throws IOException if it fails or is canceled; no block can then become shared
  public void dropStale(List<ThinDeviceId> writable, PoolProgressMonitor progress)
      throws IOException {
    try {
      if (disk != null) {
        for (var id : writable) {
          for (long at = 0; at >= 0; at = dropStale(disk, id, at)) {
            ThinPool.reportProgress(progress, 0, 0, "recovering the checksums");
          }
        }
        disk.checksums().sync();
        disk.checksums().onStaleDropped();
      }
      staleDropped.complete(true);
    } catch (IOException | RuntimeException | Error e) {
      staleDropped.completeExceptionally(e);
      throw e;
    }
  }

  /// Waits for [#dropStale]. Call without stripes.
  ///
  /// @throws StorageException.Unavailable if stale checksums are left
  public void awaitRecovery() throws IOException {
    var failure = staleDropped.handle((_, thrown) -> Optional.ofNullable(thrown)).join();
    if (failure.isPresent()) {
      throw new StorageException.Unavailable(
          "the pool's checksums were not recovered after a crash: %s; open the pool again"
              .formatted(failure.get().getMessage()),
          failure.get());
    }
  }

  /// Waits for [#dropStale], whether or not it succeeds.
  public void awaitAttempt() {
    var _ = staleDropped.exceptionally(_ -> false).join();
  }

  /// Makes the checksums of all completed writes durable, before their blocks become shared or
  /// read-only.
  public void settle() throws IOException {
    awaitRecovery();
    sync();
  }

  void sync() throws IOException {
    if (disk != null && disk.checksums().file().isInUse() && !pool.options().readOnly()) {
      disk.checksums().sync();
    }
  }

  /// Returns whether a mapped block of a writable device may have stale checksums.
  boolean mayBeStale(PoolMetadata metadata, ThinDeviceState device, long virtualBlock, long mapping)
      throws IOException {
    long offset = BlockMapping.dataBlock(mapping) * pool.dataBlockBytes;
    return disk != null
        && disk.checksums().mayBeStale(offset, offset + pool.dataBlockBytes)
        && !metadata.isSharedInThisCommit(device, virtualBlock, mapping);
  }

  /// Prepares a mapped block for a write that reads and verifies the rest of a page or of the
  /// block.
  void beforePartialWrite(
      PoolMetadata metadata, ThinDeviceState device, long virtualBlock, long mapping)
      throws IOException {
    if (disk != null && mayBeStale(metadata, device, virtualBlock, mapping)) {
      disk.dropStale(BlockMapping.dataBlock(mapping) * pool.dataBlockBytes, pool.dataBlockBytes);
    }
  }

  /// Returns the virtual block at which to continue, or -1 at the end.
  private long dropStale(VerifiedDisk verified, ThinDeviceId id, long begin) throws IOException {
    var stale = new ArrayList<Long>();
    long next = findStale(id, begin, stale);
    for (long block : stale) {
      verified.dropStale(block * pool.dataBlockBytes, pool.dataBlockBytes);
    }
    return next;
  }

  private long findStale(ThinDeviceId id, long begin, List<Long> found) throws IOException {
    pool.lock();
    try {
      pool.requireReadable();
      var metadata = pool.metadata();
      if (!metadata.exists(id)) {
        return -1;
      }
      var device = metadata.device(id);
      var own = metadata.exclusiveBlocks(device, begin, STEP_BLOCKS);
      if (own.isEmpty()) {
        return -1;
      }
      metadata.forEachMapping(
          device,
          own.begin(),
          own.end(),
          (virtualBlock, mapping) ->
              !mayBeStale(metadata, device, virtualBlock, mapping)
                  || found.add(BlockMapping.dataBlock(mapping)));
      return own.end();
    } finally {
      pool.unlock();
    }
  }
}
