package io.lumeo.service.inventory;

import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.storage.Pool;
import io.lumeo.storage.PoolSpace;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A pool in the output of `list` and `show`.
///
/// @param address the address that commands accept
/// @param kind the system's term for the pool
/// @param state the health reported by the system
/// @param status the health, or `warning` or `critical` if usage is worse
/// @param provisionedBytes the total size of its volumes, without snapshots
/// @param dataSizeBytes as its system reports it, like `dataUsedBytes`; raw in a cluster
/// @param volumeCount excludes the trash, like `snapshotCount`
/// @param overProvisioning the total size of its volumes and snapshots divided by `dataSizeBytes`

public record PoolRow(
    String name,
    String address,
    String kind,
    HealthStatus.State state,
    String status,
    long dataSizeBytes,
    long dataUsedBytes,
    @Nullable Long metadataSizeBytes,
    @Nullable Long metadataUsedBytes,
    long volumeCount,
    long snapshotCount,
    long trashCount,
    double overProvisioning,
    String uuid,
    PoolSpace space,
    long provisionedBytes) {

  /// Returns whether its system reports a problem, or it is critically full.
  public boolean needsAction() {
    return (state != HealthStatus.State.OK && state != HealthStatus.State.UNKNOWN)
        || status.equals("critical");
  }

  /// @param usageLevel as [io.lumeo.service.ObservedSystem#usageLevel]
  static PoolRow of(VolumeNameResolver names, Pool pool, @Nullable String usageLevel) {
    var contents = names.inventory().contents(pool);
    var data = pool.data();
    var metadata = pool.metadata();
    return new PoolRow(
        pool.name(),
        names.address(pool).toString(),
        pool.traits().label(),
        pool.health().state(),
        Objects.requireNonNullElse(usageLevel, JsonRecordMapper.enumName(pool.health().state())),
        data.sizeBytes(),
        data.usedBytes(),
        metadata == null ? null : metadata.sizeBytes(),
        metadata == null ? null : metadata.usedBytes(),
        contents.volumeCount(),
        contents.snapshotCount(),
        contents.trashCount(),
        contents.virtualBytes().doubleValue() / Math.max(1, data.sizeBytes()),
        pool.uuid(),
        PoolSpace.of(names.inventory(), pool),
        contents.limitedProvisionedBytes());
  }
}
