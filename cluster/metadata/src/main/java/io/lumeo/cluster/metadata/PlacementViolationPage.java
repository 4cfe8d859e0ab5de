package io.lumeo.cluster.metadata;

import java.util.List;

/// A page of extents with two replicas in one zone or on one host, although another is available.
///
/// @param nextPid the pid after which to resume the scan; 0 at the end
public record PlacementViolationPage(List<Long> pids, long nextPid) {}
