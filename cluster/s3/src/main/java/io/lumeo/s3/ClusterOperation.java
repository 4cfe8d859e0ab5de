package io.lumeo.s3;

import java.io.IOException;

/// An operation that calls the cluster.
interface ClusterOperation<T> {
  T run() throws IOException;
}
