package io.lumeo.copies;

import io.lumeo.storage.Volume;
import io.lumeo.storage.content.SnapshotDelta;
import java.util.Optional;

/// A preview of copying one snapshot.
///
/// @param snapshot the source snapshot
/// @param existing an existing copy, which is then only verified
/// @param resumable an interrupted copy to resume
/// @param base an earlier copy to start from, with its source snapshot
/// @param delta the ranges to transfer; empty if the copy exists
public record SnapshotCopyPreview(
    Volume snapshot,
    Optional<Volume> existing,
    Optional<Volume> resumable,
    Optional<SnapshotCopyPair> base,
    SnapshotDelta delta) {}
