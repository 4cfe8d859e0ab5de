package io.lumeo.cluster.protocol;

/// A gateway's exclusive right to a volume.
///
/// @param volume the volume's uuid
/// @param epoch the index of the command that granted the lease
public record VolumeLease(String volume, long epoch) {}
