package io.lumeo.service.snapshot;

import io.lumeo.storage.naming.StorageAddress;
import org.jspecify.annotations.Nullable;

/// A request to roll a volume back.
///
/// @param volume on the system of the snapshot; null for the snapshot's origin
/// @param keepSnapshot null to keep it where the system can
/// @param safety whether to snapshot the current content first
/// @param safetyName of that snapshot; null for a name with the time
public record RollbackSpec(
    StorageAddress snapshot,
    @Nullable String volume,
    @Nullable Boolean keepSnapshot,
    boolean safety,
    @Nullable String safetyName) {}
