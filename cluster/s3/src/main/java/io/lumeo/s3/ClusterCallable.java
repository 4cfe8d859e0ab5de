package io.lumeo.s3;

import java.io.IOException;

/// An operation that calls the cluster.
interface ClusterCallable<T> {
  T run() throws IOException;
}
