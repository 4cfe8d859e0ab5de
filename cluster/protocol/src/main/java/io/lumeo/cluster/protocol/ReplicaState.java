package io.lumeo.cluster.protocol;

/// What a datanode says of its replica of an extent.
public enum ReplicaState {
  /// Holds all of its generation.
  COMPLETE,
  /// Complete, but some blocks fail their checksum.
  DAMAGED,
  /// Is being copied here, and answers no reads.
  SYNCING,
  /// Is not here: never made, deleted, or on a disk that failed.
  ABSENT
}
