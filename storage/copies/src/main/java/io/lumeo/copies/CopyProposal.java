package io.lumeo.copies;

import io.lumeo.storage.Volume;
import io.lumeo.storage.content.Delta;
import java.util.Optional;

/// A preview of copying one snapshot.
///
/// @param snapshot the source snapshot
/// @param there an existing copy, which is then only verified
/// @param begun an interrupted copy to resume
/// @param base an earlier copy to start from, with its source snapshot
/// @param delta the ranges to transfer; empty if the copy exists
public record CopyProposal(
    Volume snapshot,
    Optional<Volume> there,
    Optional<Volume> begun,
    Optional<CopyPair> base,
    Delta delta) {}
