package io.lumeo.thin.volume;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.thin.PoolClock;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.ThinPool;
import java.io.IOException;
import java.util.Collections;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Rolls a volume back to a snapshot, so that its contents and catalog entry agree after a crash at
/// any point. Thread-safe.
final class VolumeRollback {
  private final ThinPool pool;
  private final VolumeCatalog catalog;
  private final PoolClock clock;
  private final VolumeRegistry registry;
  private final VolumeDeleter deleter;

  VolumeRollback(
      ThinPool pool,
      VolumeCatalog catalog,
      PoolClock clock,
      VolumeRegistry registry,
      VolumeDeleter deleter) {
    this.pool = pool;
    this.catalog = catalog;
    this.clock = clock;
    this.registry = registry;
    this.deleter = deleter;
  }

  ThinVolume rollback(ThinDeviceId volumeId, ThinDeviceId snapshotId) throws IOException {
    registry.requireWritable();
    var requested = registry.get(volumeId);
    return registry.withExternalOrigin(
        snapshotId, (source, origin) -> rollBackLocked(requested, source, origin));
  }

  private ThinVolume rollBackLocked(
      ThinVolume requested, ThinVolume source, @Nullable BlockDevice externalOrigin)
      throws IOException {
    registry.requireWritable();
    var target = registry.requireVolume(requested.id());
    if (!catalog.uuid(target).equals(catalog.uuid(requested))) {
      throw VolumeRegistry.deletedConcurrently(target.id()); // and its id reused
    }
    if (target.isSnapshot()) {
      throw new StorageException.InvalidArgument(
          "cannot roll back '%s': it is a snapshot; roll back a volume, or clone the snapshot"
              .formatted(target.name()));
    }
    if (target.id().equals(source.id())) {
      throw new StorageException.InvalidArgument(
          "'%s' cannot be rolled back to itself; specify a snapshot".formatted(target.name()));
    }
    registry.holdersOf(target).requireUnused(target.name());
    registry.resolveRollbacks();
    var after =
        target
            .withSize(source.sizeBytes())
            .withExternalOrigin(source.externalOrigin())
            .withOriginFingerprint(source.originFingerprint())
            .withLostRanges(source.lostRanges());
    rollBackContent(target, after, source.id(), externalOrigin);
    catalog.putInMemory(registry.entry(after)); // applies even if the catalog cannot be written
    return registry.update(target, _ -> after);
  }

  /// Keeps the size and external origin consistent with the content across a power failure: the
  /// metadata shows which of the two entries applies.
  private void rollBackContent(
      ThinVolume target,
      ThinVolume after,
      ThinDeviceId source,
      @Nullable BlockDevice externalOrigin)
      throws IOException {
    if (registry.isIntact()) { // otherwise the pool rejects the rollback
      int tick = pool.nextRollbackTime();
      catalog.put(
          registry.entry(target), new VolumeCatalog.PendingRollback(registry.entry(after), tick));
    }
    var displaced =
        registry.isIntact() && deleter.isLarge(target.id())
            ? registry.names().allocateIds(1).getFirst()
            : null;
    try {
      if (displaced != null) {
        registry.names().unlink(displaced);
        catalog.beginDeletion(displacedEntry(target, displaced));
      }
      pool.rollBack(target.id(), source, displaced, after.sizeBytes(), externalOrigin);
    } catch (IOException | RuntimeException e) {
      abortRollback(target, displaced, e);
      throw e;
    }
    if (displaced != null) {
      registry.queueDeletion(displaced);
    }
  }

  /// Creates the entry of a device that receives the volume's old content, only to be deleted.
  private VolumeCatalog.Entry displacedEntry(ThinVolume target, ThinDeviceId id)
      throws IOException {
    var status = pool.status();
    var volume =
        new ThinVolume(
            VolumeValidator.defaultName(id),
            id,
            target.sizeBytes(),
            ThinVolume.Kind.CLONE,
            null,
            clock.now(),
            Collections.emptySortedSet(),
            null,
            null);
    return new VolumeCatalog.Entry(volume, status.transactionId(), pool.nextRollbackTime(), null);
  }

  /// Clears the pending rollback after a failure. If the commit failed, it may have taken effect
  /// nevertheless. The next open resolves that case, and also a failure to write the catalog here.
  private void abortRollback(ThinVolume target, @Nullable ThinDeviceId displaced, Exception cause) {
    try {
      if (registry.canUndo()) {
        registry.update(target, UnaryOperator.identity());
        if (displaced != null) {
          registry.remove(displaced);
        }
      }
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
  }
}
