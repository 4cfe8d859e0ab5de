package io.lumeo.cluster.protocol;

/// A datanode that holds a replica of an extent.
///
/// @param down whether the masters have declared it down
public record ReplicaLocation(String node, String address, String host, boolean down) {}
