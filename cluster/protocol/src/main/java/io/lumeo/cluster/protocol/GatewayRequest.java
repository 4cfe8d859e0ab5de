package io.lumeo.cluster.protocol;

import java.lang.foreign.MemorySegment;
import java.util.List;

/// A request to the gateway that holds a lease, from a master or from a standby gateway.
public sealed interface GatewayRequest<R extends Record> extends ClusterRequest<R> {
  /// Flushes and closes open extents, and replies when they are closed. New writes reopen them,
  /// which the master delays as long as it needs them closed.
  ///
  /// @param pids the extents to close; empty for all extents of the volume
  record DrainExtents(VolumeLease lease, List<Long> pids) implements GatewayRequest<Ack> {}

  /// Releases a lease. Fails with `BUSY` if a client is using the volume.
  record RecallLease(VolumeLease lease) implements GatewayRequest<Ack> {}

  /// Reads for a standby gateway, and replies when the data is durable. A read of no bytes tests
  /// the connection.
  record ReadVolume(VolumeLease lease, long offset, int lengthBytes)
      implements GatewayRequest<DatanodeRequest.DataReply> {}

  /// Releases a lease for a standby gateway, although clients are connected. The holder first
  /// watches them for one heartbeat. Fails with `REFUSED` if they write in that time, and with
  /// `BUSY` if they have not flushed their last write, or one of them is an NBD writer.
  ///
  /// @param displaceWriters unused; a gateway of protocol 1.4 still requires the field
  record HandOverLease(VolumeLease lease, boolean displaceWriters) implements GatewayRequest<Ack> {}

  /// Releases a lease if no connected client has written, and all can continue on a standby.
  /// Otherwise fails with `BUSY`.
  record YieldLease(VolumeLease lease) implements GatewayRequest<Ack> {}

  /// Like [DatanodeRequest.Echo].
  record Echo(MemorySegment payload) implements GatewayRequest<DatanodeRequest.DataReply> {}
}
