package io.lumeo.cluster.protocol;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// The transport that sends requests to other cluster processes.
public interface RpcTransport {
  /// Sends a request without blocking. Requests to one address are sent in call order. The result
  /// completes on the caller's [EventLoop]; if called on that loop, never before this method
  /// returns.
  ///
  /// The result fails with the receiver's [ClusterException], or with `UNREACHABLE` if the
  /// connection breaks or `timeout` expires. In that case the request may have been executed, or
  /// may be executed later.
  ///
  /// @param address `host:port`
  <R extends Record> CompletableFuture<R> call(
      String address, ClusterRequest<R> request, Duration timeout);

  /// Returns a transport for requests that transfer much data, so that other requests do not queue
  /// behind them. There is no order between the requests of the two transports.
  default RpcTransport bulk() {
    return this;
  }
}
