package io.lumeo.pools;

/// A part of the data device.
///
/// @param usedBytes what volumes and snapshots hold of it; the rest is free
public record AllocationPart(long usedBytes) {}
