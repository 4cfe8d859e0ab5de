package io.lumeo.pools;

import java.util.List;

/// The allocation map of a pool's data device.
///
/// @param partSizeBytes the size of each region; the last may be shorter
public record PoolAllocationView(long partSizeBytes, List<AllocationMapRegion> parts) {}
