package io.lumeo.cluster.protocol;

import java.util.concurrent.CompletableFuture;

/// Answers the requests that reach a process.
public interface Service {
  /// Called on the [EventLoop] of the process. The network has checked that the role of `from` may
  /// send this kind of request.
  ///
  /// @return the request's reply, or a failure with a [ClusterException]
  CompletableFuture<? extends Record> handle(Peer from, Request<?> request);
}
