package io.lumeo.pools;

/// One region in the allocation map of the data device.
///
/// @param usedBytes the allocated bytes; the rest is free
public record AllocationMapRegion(long usedBytes) {}
