package io.lumeo.service.inventory;

import io.lumeo.common.json.Records;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.Health;
import io.lumeo.storage.naming.NameResolver;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A pool as `list` and `show` print it.
///
/// @param address by which commands find it
/// @param kind what its system calls it
/// @param state its health, as its system reports it
/// @param status the same, or `warning` or `critical` where its usage is worse than that
/// @param usableSizeBytes like `usableFreeBytes` in bytes of client data; null unless the other
///   sizes are raw
/// @param volumeCount like `snapshotCount` without what is in the trash
/// @param overProvisioning the sizes of all that it holds, over its own

public record PoolRow(
    String name,
    String address,
    String kind,
    Health.State state,
    String status,
    @Nullable Long usableSizeBytes,
    @Nullable Long usableFreeBytes,
    long dataSizeBytes,
    long dataUsedBytes,
    long dataFreeBytes,
    @Nullable Long metadataSizeBytes,
    @Nullable Long metadataUsedBytes,
    long volumeCount,
    long snapshotCount,
    long trashCount,
    double overProvisioning,
    String uuid) {

  /// @param usageLevel as [io.lumeo.service.local.LocatedSystem#usageLevel]
  static PoolRow of(NameResolver names, Pool pool, @Nullable String usageLevel) {
    var all =
        names.inventory().volumes().stream().filter(one -> one.pool().equals(pool.uuid())).toList();
    var live = all.stream().filter(one -> !NameResolver.isTrashed(one)).toList();
    long snapshots = live.stream().filter(Volume::isSnapshot).count();
    var data = pool.data();
    var usable = pool.usable();
    var metadata = pool.metadata();
    return new PoolRow(
        pool.name(),
        names.address(pool).toString(),
        pool.traits().label(),
        pool.health().state(),
        Objects.requireNonNullElse(usageLevel, Records.word(pool.health().state())),
        usable == null ? null : usable.sizeBytes(),
        usable == null ? null : usable.freeBytes(),
        data.sizeBytes(),
        data.usedBytes(),
        data.freeBytes(),
        metadata == null ? null : metadata.sizeBytes(),
        metadata == null ? null : metadata.usedBytes(),
        live.size() - snapshots,
        snapshots,
        all.size() - live.size(),
        names.inventory().drawingFrom(pool).stream().mapToDouble(Volume::sizeBytes).sum()
            / Math.max(1, data.sizeBytes()),
        pool.uuid());
  }
}
