package io.lumeo.cluster.protocol;

import java.util.List;

/// What masters ask of a gateway.
public sealed interface GatewayRequest<R extends Record> extends Request<R> {
  /// Flushes and closes open extents, and answers when they are closed. Writes that come meanwhile
  /// open them again, which the master delays for as long as it needs them closed.
  ///
  /// @param pids empty for all of the volume's
  record Drain(Lease lease, List<Long> pids) implements GatewayRequest<Done> {}

  /// Gives a lease back if no client uses the volume; fails with `BUSY` if one does.
  record Recall(Lease lease) implements GatewayRequest<Done> {}
}
