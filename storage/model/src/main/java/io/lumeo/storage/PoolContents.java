package io.lumeo.storage;

import io.lumeo.storage.naming.VolumeNameResolver;
import java.math.BigInteger;
import java.util.List;

/// The totals of the volumes and snapshots of a pool.
///
/// @param volumeCount excludes the trash, like `snapshotCount`
/// @param virtualBytes the total size of the volumes and snapshots whose data the pool stores,
///   including the trash; two volumes can exceed a `long`
/// @param provisionedBytes the same without snapshots and the trash, which cannot grow
/// @param mayShareBlocks false if each volume is known to have its blocks to itself
public record PoolContents(
    long volumeCount,
    long snapshotCount,
    long trashCount,
    BigInteger virtualBytes,
    BigInteger provisionedBytes,
    boolean mayShareBlocks) {
  /// Adds up the volumes of a pool.
  ///
  /// @param volumes all of its system
  static PoolContents of(Pool pool, List<Volume> volumes) {
    var own = volumes.stream().filter(one -> one.pool().equals(pool.uuid())).toList();
    var live = own.stream().filter(one -> !VolumeNameResolver.isTrashed(one)).toList();
    long snapshots = live.stream().filter(Volume::isSnapshot).count();
    var stored = volumes.stream().filter(one -> one.dataPool().equals(pool.uuid())).toList();
    return new PoolContents(
        live.size() - snapshots,
        snapshots,
        own.size() - live.size(),
        totalSize(stored),
        totalSize(
            stored.stream()
                .filter(one -> !one.isSnapshot() && !VolumeNameResolver.isTrashed(one))
                .toList()),
        mayShareBlocks(pool, own));
  }

  /// [#provisionedBytes], limited to the range of a `long`.
  public long limitedProvisionedBytes() {
    return provisionedBytes.min(BigInteger.valueOf(Long.MAX_VALUE)).longValue();
  }

  /// The number of volumes and snapshots, including the trash.
  public long count() {
    return volumeCount + snapshotCount + trashCount;
  }

  private static BigInteger totalSize(List<Volume> volumes) {
    return volumes.stream()
        .map(one -> BigInteger.valueOf(one.sizeBytes()))
        .reduce(BigInteger.ZERO, BigInteger::add);
  }

  private static boolean mayShareBlocks(Pool pool, List<Volume> volumes) {
    return pool.isThin()
        && (volumes.stream().anyMatch(one -> one.data() == null)
            || volumes.stream().mapToLong(Volume::allocatedBytes).sum() != pool.data().usedBytes());
  }
}
