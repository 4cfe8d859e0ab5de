package io.lumeo.cluster.metadata.tables;

import io.lumeo.cluster.metadata.Node;
import io.lumeo.cluster.metadata.space.NodeSpace;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.util.List;

/// The mutable state of a datanode, with extent indexes maintained by
/// [io.lumeo.cluster.metadata.space.Ledger].
public final class NodeRow {
  /// Identifies the datanode in a [Place].
  public final int index;

  public final NodeSpace space;
  public final PidSet located = new PidSet();
  public final PidSet disobedient = new PidSet();
  public final PidSet unreported = new PidSet();

  /// The number of extents that are current here and on no other datanode that is up.
  public int soleReplicas;

  public boolean up = true;
  public NodeMode mode = NodeMode.IN_SERVICE;
  public boolean throttled;

  public NodeRow(int index, Geometry geometry, DatanodeStatus status) {
    this.index = index;
    space = new NodeSpace(geometry, status);
  }

  public DatanodeStatus status() {
    return space.status();
  }

  public String id() {
    return status().node();
  }

  public boolean takesReplicas() {
    return up && mode == NodeMode.IN_SERVICE;
  }

  /// Whether its replicas need no replacement.
  public boolean keepsReplicas() {
    return takesReplicas() || mode == NodeMode.MAINTENANCE;
  }

  public boolean isLocalTo(Lineage lineage) {
    return id().equals(lineage.preferLocal) || status().host().equals(lineage.preferLocal);
  }

  public boolean sharesMachineWith(NodeRow other) {
    return status().host().equals(other.status().host());
  }

  public Node view() {
    return new Node(status(), up, mode, throttled, !unreported.isEmpty());
  }

  /// Dumps the derived state for [Invariants].
  @Override
  public String toString() {
    return List.of(id(), space, located, disobedient, unreported, soleReplicas).toString();
  }
}
