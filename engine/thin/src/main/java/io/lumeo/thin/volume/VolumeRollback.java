package io.lumeo.thin.volume;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.thin.Pool;
import io.lumeo.thin.PoolClock;
import io.lumeo.thin.ThinId;
import java.io.IOException;
import java.util.Collections;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Rolls a volume back to a snapshot, so that its contents and catalog entry agree after a crash at
/// any point. Thread-safe.
final class VolumeRollback {
  private final Pool pool;
  private final Catalog catalog;
  private final PoolClock clock;
  private final VolumeRegistry registry;
  private final VolumeDeleter deleter;

  VolumeRollback(
      Pool pool, Catalog catalog, PoolClock clock, VolumeRegistry registry, VolumeDeleter deleter) {
    this.pool = pool;
    this.catalog = catalog;
    this.clock = clock;
    this.registry = registry;
    this.deleter = deleter;
  }

  Volume rollback(ThinId volumeId, ThinId snapshotId) throws IOException {
    try (var _ = registry.lock()) {
      registry.requireWritable();
      var target = registry.known(volumeId);
      var source = registry.known(snapshotId);
      if (target.isSnapshot()) {
        throw new StorageException.InvalidArgument(
            "cannot roll back '%s': it is a snapshot; roll back a volume, or clone the snapshot"
                .formatted(target.name()));
      }
      if (target.id().equals(source.id())) {
        throw new StorageException.InvalidArgument(
            "'%s' cannot be rolled back to itself; specify a snapshot".formatted(target.name()));
      }
      registry.settleRollbacks();
      var externalOrigin = registry.externalOrigin(source);
      var after = target.withSize(source.sizeBytes()).withExternalOrigin(source.externalOrigin());
      rollBackContent(target, after, source.id(), externalOrigin);
      catalog.assume(registry.entry(after)); // applies even if the catalog cannot be written
      return registry.update(target, _ -> after);
    }
  }

  /// Keeps the size and external origin consistent with the content across a power failure: the
  /// metadata shows which of the two entries applies.
  private void rollBackContent(
      Volume target, Volume after, ThinId source, @Nullable BlockDevice externalOrigin)
      throws IOException {
    if (registry.isIntact()) { // otherwise the pool rejects the rollback
      int tick = Math.toIntExact(pool.status().snapshotTime() + 1);
      catalog.put(registry.entry(target), new Catalog.Rollback(registry.entry(after), tick));
    }
    var heir =
        registry.isIntact() && deleter.isLarge(target.id())
            ? registry.names().newIds(1).getFirst()
            : null;
    try {
      if (heir != null) {
        registry.names().unname(heir);
        catalog.beginDeletion(heirOf(target, heir));
      }
      pool.rollBack(target.id(), source, heir, after.sizeBytes(), externalOrigin);
    } catch (IOException | RuntimeException e) {
      takeBackRollback(target, heir, e);
      throw e;
    }
    if (heir != null) {
      registry.queueDeletion(heir);
    }
  }

  /// Creates the entry of a device that receives the volume's old content, only to be deleted.
  private Catalog.Entry heirOf(Volume target, ThinId id) {
    var status = pool.status();
    var volume =
        new Volume(
            VolumeRules.unnamed(id),
            id,
            target.sizeBytes(),
            Volume.Kind.CLONE,
            null,
            clock.now(),
            Collections.emptySortedSet(),
            null,
            null);
    return new Catalog.Entry(
        volume, status.transactionId(), Math.toIntExact(status.snapshotTime() + 1), null);
  }

  /// Clears the pending rollback after a failure. If the commit failed, it may have taken effect
  /// nevertheless. The next open resolves that case, and also a failure to write the catalog here.
  private void takeBackRollback(Volume target, @Nullable ThinId heir, Exception cause) {
    try {
      if (registry.isIntact()) {
        registry.update(target, UnaryOperator.identity());
        if (heir != null) {
          registry.forget(heir);
        }
      }
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
  }
}
