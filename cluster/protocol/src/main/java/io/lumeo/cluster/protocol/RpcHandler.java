package io.lumeo.cluster.protocol;

import java.util.concurrent.CompletableFuture;

/// A handler for the RPC requests that a process receives.
public interface RpcHandler {
  /// Handles a request on the process's [EventLoop]. The transport has already checked that the
  /// role of `from` may send it.
  ///
  /// @return the reply, or a future failed with a [ClusterException]
  CompletableFuture<? extends Record> handle(PeerIdentity from, ClusterRequest<?> request);
}
