package io.lumeo.rest.operations;

import org.jspecify.annotations.Nullable;

/// A request to roll a volume back to a snapshot.
///
/// @param keepSnapshot whether to keep the snapshot; true by default, except for classic snapshots
/// @param safetySnapshot whether to snapshot the current content first; true by default
public record VolumeRollbackRequest(
    String snapshot, @Nullable Boolean keepSnapshot, @Nullable Boolean safetySnapshot) {}
