package io.lumeo.cluster.protocol;

/// The state of a replica, as reported by its datanode.
public enum ReplicaState {
  /// Holds all data of its generation.
  COMPLETE,
  /// Complete, but some blocks fail their checksum.
  DAMAGED,
  /// Is being resynced and serves no reads.
  SYNCING,
  /// Does not exist: never created, deleted, or on a failed disk.
  ABSENT
}
