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
            "'%s' is a snapshot and does not change; roll back a volume, or clone the snapshot"
                .formatted(target.name()));
      }
      if (target.id().equals(source.id())) {
        throw new StorageException.InvalidArgument(
            "'%s' cannot be rolled back to itself; name a snapshot".formatted(target.name()));
      }
      registry.settleRollbacks();
      var externalOrigin = registry.externalOrigin(source);
      var after = target.withSize(source.sizeBytes()).withExternalOrigin(source.externalOrigin());
      rollBackContent(target, after, source.id(), externalOrigin);
      catalog.assume(registry.entry(after)); // it is so, whether that can be written down or not
      return registry.update(target, _ -> after);
    }
  }

  /// Whenever the power is cut, the volume's size and external origin are those of what is in it:
  /// which of them hold is seen in the metadata.
  private void rollBackContent(
      Volume target, Volume after, ThinId source, @Nullable BlockDevice externalOrigin)
      throws IOException {
    if (registry.isIntact()) { // else the pool refuses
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

  /// A device for what a volume had before a rollback, which is deleted from the beginning.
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

  /// Nothing was rolled back. After a commit that failed it may be all the same, which the next
  /// opening sees; so it does when this cannot be written.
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
