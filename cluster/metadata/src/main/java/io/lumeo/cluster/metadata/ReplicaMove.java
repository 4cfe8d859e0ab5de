package io.lumeo.cluster.metadata;

import java.util.List;

/// A move of replicas that evens out the utilization of two datanodes or improves zone spread.
///
/// @param pids extents that share blocks, each parent before its children
public record ReplicaMove(List<Long> pids, String from, String to) {}
