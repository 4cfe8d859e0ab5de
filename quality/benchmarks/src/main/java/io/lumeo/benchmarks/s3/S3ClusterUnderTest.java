package io.lumeo.benchmarks.s3;

import java.io.Closeable;
import java.io.IOException;
import java.net.URI;
import java.util.List;

/// A cluster that serves S3 over HTTP.
public interface S3ClusterUnderTest extends Closeable {
  /// The address of a cluster, and an access key that may create buckets.
  record Endpoint(URI url, String keyId, String secret) {}

  String name();

  /// Creates the cluster and waits until it is ready.
  Endpoint start() throws IOException, InterruptedException;

  /// Returns all processes of the running cluster.
  List<Long> pids() throws IOException;
}
