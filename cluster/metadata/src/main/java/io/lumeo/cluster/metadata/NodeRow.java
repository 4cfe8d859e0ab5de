package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.DatanodeStatus;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.NodeMode;
import java.util.List;

/// A datanode as it is kept, with the indexes of its extents, which the [Ledger] keeps.
final class NodeRow {
  /// What stands for it in a [Place].
  final int index;

  final NodeSpace space;
  final PidSet located = new PidSet();
  final PidSet disobedient = new PidSet();
  final PidSet unreported = new PidSet();

  /// The extents that are current here and on no other datanode that is up.
  int soleReplicas;

  boolean up = true;
  NodeMode mode = NodeMode.IN_SERVICE;
  boolean throttled;

  NodeRow(int index, Geometry geometry, DatanodeStatus status) {
    this.index = index;
    space = new NodeSpace(geometry, status);
  }

  DatanodeStatus status() {
    return space.status();
  }

  String id() {
    return status().node();
  }

  boolean takesReplicas() {
    return up && mode == NodeMode.IN_SERVICE;
  }

  /// Whether its replicas need no replacement.
  boolean keepsReplicas() {
    return takesReplicas() || mode == NodeMode.MAINTENANCE;
  }

  boolean isLocalTo(Lineage lineage) {
    return id().equals(lineage.preferLocal) || status().host().equals(lineage.preferLocal);
  }

  boolean sharesMachineWith(NodeRow other) {
    return status().host().equals(other.status().host());
  }

  Node view() {
    return new Node(status(), up, mode, throttled, !unreported.isEmpty());
  }

  /// All that is derived, for [Invariants].
  @Override
  public String toString() {
    return List.of(id(), space, located, disobedient, unreported, soleReplicas).toString();
  }
}
