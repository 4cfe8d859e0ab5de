package io.lumeo.storage;

import io.lumeo.storage.health.HealthStatus;
import org.jspecify.annotations.Nullable;

/// The current usage of a pool or volume.
///
/// @param uuid the UUID of the pool or volume
/// @param data a pool's data blocks, a thin volume's mapped bytes or a classic snapshot's store;
///   null if not reported
/// @param metadata a pool's metadata usage; null if there is no metadata
public record UsageSample(
    String uuid, @Nullable SpaceUsage data, @Nullable SpaceUsage metadata, HealthStatus health) {}
