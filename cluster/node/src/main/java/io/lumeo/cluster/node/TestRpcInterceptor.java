package io.lumeo.cluster.node;

import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.RpcHandler;

/// Intercepts requests to the nodes of an [InProcessCluster], so that tests can delay them.
@FunctionalInterface
public interface TestRpcInterceptor {
  /// Lets every request through.
  TestRpcInterceptor NONE = (_, _, service) -> service;

  /// Wraps the service of a starting node.
  ///
  /// @param loop the event loop on which `service` must be called
  RpcHandler wrap(String node, EventLoop loop, RpcHandler service);
}
