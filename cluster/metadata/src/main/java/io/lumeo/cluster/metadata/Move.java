package io.lumeo.cluster.metadata;

import java.util.List;

/// Replicas whose move would make two datanodes more evenly full, or spread them over more zones.
///
/// @param pids extents that share blocks, each parent before its children
public record Move(List<Long> pids, String from, String to) {}
