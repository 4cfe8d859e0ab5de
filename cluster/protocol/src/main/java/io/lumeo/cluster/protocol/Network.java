package io.lumeo.cluster.protocol;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// Sends requests to other processes of the cluster.
public interface Network {
  /// Never blocks. Requests to one address leave in the order of the calls. The result completes on
  /// the caller's [EventLoop], and never before this call has returned if it is made there.
  ///
  /// It fails with the receiver's [ClusterException], or with `UNREACHABLE` when the connection
  /// breaks or `timeout` passes; the request may then have been carried out, or still be.
  ///
  /// @param address `host:port`
  <R extends Record> CompletableFuture<R> call(
      String address, Request<R> request, Duration timeout);
}
