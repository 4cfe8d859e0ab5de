package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.status.DatanodeStatus;

/// The masters' metadata for a datanode.
///
/// @param status from its last report; the address is cleared when another datanode reports from it
/// @param tierFull whether its performance tier is nearly full
/// @param awaitsReport whether some thin extents count at full size until its next report, even an
///   unchanged one
public record DatanodeMetadata(
    DatanodeStatus status, boolean up, NodeMode mode, boolean tierFull, boolean awaitsReport) {
  public String id() {
    return status.node();
  }

  public String address() {
    return status.address();
  }
}
