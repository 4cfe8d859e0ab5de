package io.lumeo.cluster.metadata.tables;

import io.lumeo.cluster.metadata.DatanodeMetadata;
import io.lumeo.cluster.metadata.space.DatanodeSpaceAccounting;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.util.List;

/// The mutable state of a datanode, with extent indexes maintained by
/// [io.lumeo.cluster.metadata.space.ExtentAccounting].
public final class DatanodeRow {
  /// Identifies the datanode in a [PackedReplicaState].
  public final int index;

  public final DatanodeSpaceAccounting space;
  public final ExtentIdSet located = new ExtentIdSet();
  public final ExtentIdSet provisionPending = new ExtentIdSet();
  public final ExtentIdSet unreported = new ExtentIdSet();

  /// The number of extents that are current here and on no other datanode that is up.
  public int soleReplicas;

  public boolean up = true;
  public NodeMode mode = NodeMode.IN_SERVICE;
  public boolean tierFull;

  public DatanodeRow(int index, ExtentGeometry geometry, DatanodeStatus status) {
    this.index = index;
    space = new DatanodeSpaceAccounting(geometry, status);
  }

  public DatanodeStatus status() {
    return space.status();
  }

  public String id() {
    return status().node();
  }

  public boolean acceptsReplicas() {
    return up && mode == NodeMode.IN_SERVICE;
  }

  /// Whether its replicas need no replacement.
  public boolean keepsReplicas() {
    return acceptsReplicas() || mode == NodeMode.MAINTENANCE;
  }

  public boolean isLocalTo(VolumeLineage lineage) {
    return id().equals(lineage.preferLocal) || status().host().equals(lineage.preferLocal);
  }

  public boolean sharesMachineWith(DatanodeRow other) {
    return status().host().equals(other.status().host());
  }

  public DatanodeMetadata view() {
    return new DatanodeMetadata(status(), up, mode, tierFull, !unreported.isEmpty());
  }

  /// Dumps the derived state for [ClusterMetadataInvariantChecker].
  @Override
  public String toString() {
    return List.of(id(), space, located, provisionPending, unreported, soleReplicas).toString();
  }
}
