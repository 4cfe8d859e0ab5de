package io.lumeo.cluster.metadata;

/// When a change between thin and thick enters the books. See docs/design/cluster-space.md.
public enum SpaceProfile {
  /// Space is charged when it is asked for, and freed when the datanode has confirmed it.
  STRICT,
  /// Both happen at the scan. It exists to show how masters and datanodes then disagree.
  REPLAY
}
