package io.lumeo.cluster.protocol;

import java.util.List;

/// A row of a volume's table, as a gateway needs it.
///
/// @param index the slot holds the bytes from `index` times the extent size on
/// @param generation 0 if the extent was never opened, and so reads as zeroes
/// @param shared whether other volumes may refer to the extent, so that a write makes a child
/// @param current the replicas that are up to date; none if they are all lost
public record Slot(int index, long pid, long generation, boolean shared, List<Replica> current) {}
