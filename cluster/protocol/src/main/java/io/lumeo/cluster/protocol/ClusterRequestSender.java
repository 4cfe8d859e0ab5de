package io.lumeo.cluster.protocol;

import java.io.IOException;
import java.time.Duration;

/// Sends requests to a cluster and waits for the replies.
public interface ClusterRequestSender {
  /// Sends a request to the leader, with retries.
  ///
  /// @throws IOException if the request fails or times out, or the thread is interrupted
  <R extends Record> R call(ClusterRequest<R> request) throws IOException;

  /// Sends a request to one node, without retries.
  ///
  /// @throws IOException if the request fails or times out, or the thread is interrupted
  <R extends Record> R call(String address, ClusterRequest<R> request, Duration timeout)
      throws IOException;
}
