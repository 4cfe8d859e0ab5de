package io.lumeo.cluster.node;

import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Service;

/// Intercepts requests to the nodes of an [InProcessCluster], so that tests can delay them.
@FunctionalInterface
public interface Interceptor {
  /// Lets every request through.
  Interceptor NONE = (_, _, service) -> service;

  /// Wraps the service of a starting node.
  ///
  /// @param loop the event loop on which `service` must be called
  Service around(String node, EventLoop loop, Service service);
}
