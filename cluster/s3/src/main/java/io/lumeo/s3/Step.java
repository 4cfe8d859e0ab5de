package io.lumeo.s3;

import java.io.IOException;

/// Work that asks the cluster.
interface Step<T> {
  T run() throws IOException;
}
