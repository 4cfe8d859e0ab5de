package io.lumeo.copies;

import io.lumeo.storage.Volume;
import io.lumeo.storage.content.Delta;
import java.util.Optional;

/// A preview of copying one snapshot.
///
/// @param snapshot the source snapshot
/// @param there its copy, if there is one already: it is only verified then
/// @param begun an interrupted copy to resume
/// @param base an earlier copy to start from, with its source snapshot
/// @param delta what to transfer; empty if the copy exists
public record CopyProposal(
    Volume snapshot,
    Optional<Volume> there,
    Optional<Volume> begun,
    Optional<CopyPair> base,
    Delta delta) {}
