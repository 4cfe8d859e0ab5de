package io.lumeo.cluster.protocol;

import java.util.List;

/// An entry in a volume's extent table, as sent to a gateway.
///
/// @param index the slot starts at byte offset `index` times the extent size
/// @param generation 0 if the extent was never opened and so reads as zeroes
/// @param shared whether other volumes may reference the extent, so that a write creates a child
/// @param current the up-to-date replicas; empty if all are lost
public record ExtentMapEntry(
    int index, long pid, long generation, boolean shared, List<ReplicaLocation> current) {}
