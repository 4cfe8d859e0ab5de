package io.lumeo.service.inventory;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.common.json.JsonSchema;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.VolumeSpace;
import io.lumeo.storage.property.PropertySchemas.VolumePropertyValues;
import io.lumeo.storage.property.PropertyValues;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A volume or snapshot in the output of `list` and `show`.
///
/// @param kind `volume`, `clone` or `snapshot`; for a copy also `incomplete` or `diverged`
/// @param address the address that commands accept
/// @param countedAt when the exclusive space was computed
/// @param origin the name of its origin
/// @param properties those that differ from their defaults
/// @param export its current NBD URI or device
/// @param backedUpAt the time of the snapshot in its last good backup; null if it has none
/// @param until when it expires from the trash; null if it is not trashed
/// @param mountProblem why the mount is waiting or has failed, or null
/// @param isDamaged whether some of its data is known to be wrong or unreadable, or it was salvaged
/// @param holders descriptions of its mounts, guests and nodes; null if it has none
public record VolumeListRow(
    String name,
    String kind,
    String address,
    long sizeBytes,
    @Nullable Instant countedAt,
    @Nullable String origin,
    @Nullable Instant createdAt,
    List<String> tags,
    @JsonSchema(VolumePropertyValues.class) PropertyValues properties,
    @Nullable String externalOrigin,
    @Nullable String export,
    @Nullable Instant backedUpAt,
    @Nullable Instant until,
    String uuid,
    @Nullable String fileSystem,
    List<String> mountPoints,
    FileSystemInfo.MountState mountState,
    @Nullable String mountProblem,
    @Nullable Long fileSystemSizeBytes,
    @Nullable Long fileSystemUsedBytes,
    VolumeSpace space,
    boolean isDamaged,
    @JsonInclude(NON_NULL) @Nullable List<String> holders) {}
