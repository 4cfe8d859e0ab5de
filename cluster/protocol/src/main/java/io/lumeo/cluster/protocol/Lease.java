package io.lumeo.cluster.protocol;

/// A gateway's exclusive right to a volume.
///
/// @param volume its uuid
/// @param epoch the number of the decision that granted it
public record Lease(String volume, long epoch) {}
