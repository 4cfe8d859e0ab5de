package io.lumeo.cluster.node;

import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Service;

/// Stands before the nodes of an [InProcessCluster], so that a test can hold a request back.
@FunctionalInterface
public interface Interceptor {
  /// Lets every request through.
  Interceptor NONE = (_, _, service) -> service;

  /// What takes the requests to a node that is starting.
  ///
  /// @param loop the only place where `service` may be called
  Service around(String node, EventLoop loop, Service service);
}
