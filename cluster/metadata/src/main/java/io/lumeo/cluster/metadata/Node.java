package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.status.DatanodeStatus;

/// What the masters know of a datanode.
///
/// @param status of its last report; its address is empty once another datanode reports from there
/// @param throttled whether its performance tier asks writers to slow down
/// @param awaitsReport whether thin extents count in full until it reports, be it that nothing has
///   changed
public record Node(
    DatanodeStatus status, boolean up, NodeMode mode, boolean throttled, boolean awaitsReport) {
  public String id() {
    return status.node();
  }

  public String address() {
    return status.address();
  }
}
