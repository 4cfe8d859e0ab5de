package io.lumeo.cluster.metadata;

import java.util.List;

/// Extents with two replicas in one zone or on one host, although the cluster has another for them.
///
/// @param nextPid after which the search goes on; 0 if it has come to the end
public record Crowded(List<Long> pids, long nextPid) {}
