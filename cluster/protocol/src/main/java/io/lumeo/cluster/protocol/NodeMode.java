package io.lumeo.cluster.protocol;

/// What an operator wants of a datanode.
public enum NodeMode {
  IN_SERVICE,
  /// May be stopped for a while: it gets no new extents, and is not replaced while it is away.
  MAINTENANCE,
  /// Its replicas are moved to others, so that it can be removed.
  DECOMMISSIONING
}
