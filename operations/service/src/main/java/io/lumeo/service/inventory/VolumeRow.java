package io.lumeo.service.inventory;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A volume or snapshot as `list` and `show` print it.
///
/// @param kind `volume`, `clone` or `snapshot`; for a copy also `incomplete` or `diverged`
/// @param address by which commands find it
/// @param mappedBytes what it holds, shared or not; null if the system does not say
/// @param exclusiveBytes what deleting it would free; null if that was never counted
/// @param countedAt when that was counted
/// @param origin the name of what it was made from
/// @param export where clients reach it now: an NBD URI or a device
/// @param until when it leaves the trash; null if it is not there

public record VolumeRow(
    String name,
    String kind,
    String address,
    long sizeBytes,
    @Nullable Long mappedBytes,
    @Nullable Long exclusiveBytes,
    @Nullable Instant countedAt,
    @Nullable String origin,
    @Nullable Instant createdAt,
    List<String> tags,
    @Nullable Long quotaBytes,
    @Nullable String externalOrigin,
    @Nullable String export,
    @Nullable Instant until,
    String uuid) {}
