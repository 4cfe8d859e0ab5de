package io.lumeo.pools;

import java.util.List;

/// The map of a pool's data device, from its beginning to its end.
///
/// @param partSizeBytes how much each part stands for; the last may be shorter
public record AllocationView(long partSizeBytes, List<AllocationPart> parts) {}
