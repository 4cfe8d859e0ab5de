package io.lumeo.storage;

import io.lumeo.storage.health.HealthStatus;
import org.jspecify.annotations.Nullable;

/// The current usage of a pool or volume.
///
/// @param uuid the UUID of the pool or volume
/// @param data a pool's data blocks, a thin volume's mapped bytes or a classic snapshot's store;
///   null if not reported
/// @param metadata a pool's metadata usage; null if there is no metadata
/// @param usable as [Pool#usable]
/// @param dataFile as [Pool#dataFile]
/// @param metadataFile as [Pool#metadataFile]
public record UsageSample(
    String uuid,
    @Nullable SpaceUsage data,
    @Nullable SpaceUsage metadata,
    HealthStatus health,
    @Nullable ReplicatedSpace usable,
    @Nullable BackingFile dataFile,
    @Nullable BackingFile metadataFile) {
  /// A sample of something that is neither replicated nor stored in files.
  public UsageSample(
      String uuid, @Nullable SpaceUsage data, @Nullable SpaceUsage metadata, HealthStatus health) {
    this(uuid, data, metadata, health, null, null, null);
  }

  /// The usage of a pool.
  public static UsageSample of(Pool pool) {
    return new UsageSample(
        pool.uuid(),
        pool.data(),
        pool.metadata(),
        pool.health(),
        pool.usable(),
        pool.dataFile(),
        pool.metadataFile());
  }

  /// A copy of the pool with the values that this sample reports.
  public Pool applyTo(Pool pool) {
    return pool.with()
        .data(data == null ? pool.data() : data)
        .metadata(metadata == null ? pool.metadata() : metadata)
        .health(health)
        .usable(usable)
        .dataFile(dataFile)
        .metadataFile(metadataFile)
        .build();
  }
}
