package io.lumeo.cluster.protocol;

import java.util.List;

/// A request from a master to a gateway.
public sealed interface GatewayRequest<R extends Record> extends ClusterRequest<R> {
  /// Flushes and closes open extents, and replies when they are closed. New writes reopen them,
  /// which the master delays as long as it needs them closed.
  ///
  /// @param pids the extents to close; empty for all extents of the volume
  record DrainExtents(VolumeLease lease, List<Long> pids) implements GatewayRequest<Ack> {}

  /// Releases a lease. Fails with `BUSY` if a client is using the volume.
  record RecallLease(VolumeLease lease) implements GatewayRequest<Ack> {}
}
