package io.lumeo.s3;

import java.io.IOException;

/// An operation that calls the cluster.
interface Step<T> {
  T run() throws IOException;
}
