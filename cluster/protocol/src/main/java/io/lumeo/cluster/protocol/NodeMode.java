package io.lumeo.cluster.protocol;

/// The administrative mode of a datanode.
public enum NodeMode {
  IN_SERVICE,
  /// The datanode may be stopped temporarily: it gets no new extents, and its replicas are not
  /// replaced while it is down.
  MAINTENANCE,
  /// Its replicas are being moved to other datanodes so that it can be removed.
  DECOMMISSIONING
}
